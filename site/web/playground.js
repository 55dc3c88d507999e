// Connects editor, URL and workers, and is the host of the explorer's script, which runs after this one.
import CATALOGUE from 'heardof-catalogue'
import { BoundsForm } from './bounds.js'
import { drafts, saveDraft } from './drafts.js'
import { Editor } from './editor.js'
import { Engine, download } from './engine.js'
import { MAX_LINK_CHARS, MAX_SOURCE_BYTES, formatLink, pack, parseLink, runOf, sourceOf, unpack } from './link.js'
import * as view from './view.js'
import { element, part } from './view.js'

const FIRST_LINK = 'algorithm=one_third_rule&n=1..5'
// The source is read again after this pause in typing.
const EDIT_DELAY_MS = 400

const editor = new Editor(part('editor'), { onEdit, onSubmit: check })
const bounds = new BoundsForm(part('bounds'), showBounds)
const explorerPage = document.getElementById('page')
// The open file: the id of its draft, its name, and the packed versions of it that the history contains.
let opened = null
// Settles when the editor has the file of the URL.
let opening = Promise.resolve()
// The workers. Both end when the text changes, so no result of another text is shown.
let explorer = null
let checker = null
let editTimer = null
// Appends an action to the explorer's queue.
let sendAction = () => {}

// This also writes the text and the bounds to the URL.
const refreshExplorer = () => sendAction({ do: 'show' })
// Only this host knows the action. Unlike `show`, it gets an entry in the history.
const openRun = run => sendAction({ do: 'open', run })
const fragment = () => location.hash.slice(1)
const fileName = () => `${opened.name}.rs`

function showBounds() {
  view.showCommands(fileName(), bounds.values)
  view.showRemovedBounds(bounds.removed, checkWithRemovedBounds)
}

async function linkTo(run, text = editor.text) {
  const { name, versions } = opened
  const { values } = bounds
  const packed = await pack(text)
  versions.add(packed)
  return formatLink({ name, bounds: values, packed, run })
}

function open(name, text, linkBounds = {}) {
  opened = { id: Date.now(), name, versions: new Set() }
  editor.open(text)
  bounds.inherit(linkBounds)

  discardResults()
  view.showPicker(name, CATALOGUE, drafts())
}

async function openLink(link) {
  const { name, bounds: linkBounds, only, packed } = parseLink(link)
  // The explorer's undo returns to an earlier run, and keeps the edits. An entry without a state is a link from outside.
  if (history.state && opened?.name === name && opened.versions.has(packed)) return

  open(name, await (packed === null ? catalogueText(name) : unpack(packed)), linkBounds)
  if (only !== null) check(only)
}

async function catalogueText(name) {
  if (!CATALOGUE.some(group => group.names.includes(name))) throw new Error(`the catalogue has no \`${name}\``)
  return (await download(`algorithms/${name}.rs`)).text()
}

async function followUrl() {
  try {
    await openLink(fragment() || FIRST_LINK)
    view.showMessage('')
    history.replaceState(history.state ?? {}, '')
  } catch (error) {
    const [draft] = drafts()
    if (!opened && draft) open(draft.name, draft.text)
    if (!opened) await openLink(FIRST_LINK)
    view.showMessage(`The link cannot be opened: ${error.message}. The editor shows \`${fileName()}\` instead.`)
    history.replaceState({}, '', `#${await linkTo('')}`)
    refreshExplorer()
  }
}

function onNavigation() {
  opening = opening.then(followUrl).catch(error => view.showMessage(`The playground cannot start: ${error.message}.`))
}

function discardResults() {
  explorer?.end('The source has changed.')
  explorerPage.inert = true
  endCheck()
  part('result').replaceChildren()
  view.showDiagnostics([])
}

function onEdit() {
  view.showMessage('')
  discardResults()
  bounds.removeInherited()
  clearTimeout(editTimer)
  editTimer = setTimeout(refreshExplorer, EDIT_DELAY_MS)

  try {
    saveDraft(opened, editor.text)
    view.showPicker(opened.name, CATALOGUE, drafts())
  } catch {
    view.showMessage('The browser does not store this edit. Download the file to keep it.')
  }
}

function endCheck() {
  checker?.end('The check has ended.')
  checker = null
  part('result').ariaBusy = 'false'
}

async function check(only = '') {
  const start = performance.now()
  const seconds = () => (performance.now() - start) / 1000
  let progress = 'reading the source'
  const tick = () => view.showProgress(`Checking for ${seconds().toFixed(0)} s · ${progress}`)

  endCheck()
  const engine = new Engine(fileName(), editor.text, text => { progress = text })
  checker = engine
  part('result').ariaBusy = 'true'
  tick()

  const timer = setInterval(tick, 250)
  try {
    const { values } = bounds
    const outcome = await engine.call('check', values)
    view.showOutcome(outcome, { seconds: seconds(), bounds: values, stepThrough, checkWithoutBounds })
    const wanted = outcome.violations.find(({ property, run }) => run && property.includes(only))
    if (wanted) openRun(wanted.run)
  } catch (error) {
    if (checker === engine) view.showFailure(error.message)
  }
  clearInterval(timer)
  if (checker === engine) endCheck()
}

function checkWithRemovedBounds() {
  bounds.restoreRemoved()
  refreshExplorer()
  check()
}

function checkWithoutBounds() {
  bounds.clear()
  refreshExplorer()
  check()
}

function stepThrough(run) {
  openRun(run)
  document.activeElement.blur()
  explorerPage.scrollIntoView()
}

// Returns the worker that has read the editor's text, and starts one if there is none.
async function runningExplorer() {
  if (explorer && !explorer.ended) return explorer

  const engine = new Engine(fileName(), editor.text)
  explorer = engine
  const diagnostics = await engine.call('diagnostics')
  editor.mark(diagnostics)
  view.showDiagnostics(diagnostics, place => editor.goTo(place))
  return engine
}

// `isFromOtherText` means that the text has changed since the run was last shown.
async function askExplorer(run, action, isFromOtherText) {
  // The old run may be what has ended the last worker.
  const url = action.do === 'new' && explorer?.ended ? '' : run
  const engine = await runningExplorer()
  if (!url || !isFromOtherText || (await engine.call('fits', url))) return engine.call('explore', { url, action })

  const reply = await engine.call('explore', { url: '', action: { do: 'show' } })
  return { ...reply, html: view.explorerNotice('The previous run does not fit this source, so this is a new run.') + reply.html }
}

globalThis.heardofHost = {
  watch(send) {
    sendAction = send
  },

  async call({ action }) {
    await opening
    if (action.do !== 'show') view.showMessage('')

    const { text } = editor
    const source = sourceOf(fragment())
    const run = action.run ?? runOf(fragment())
    const isFromOtherText = source !== null && source !== (await pack(text))
    const reply = await askExplorer(run, action.do === 'open' ? { do: 'show' } : action, isFromOtherText).catch(error => {
      // Any other action has changed nothing, so the explorer's page is still right.
      if (action.do !== 'show') throw error
      return { url: run, html: view.explorerFailure(opened.name, error.message) }
    })

    // The URL pairs the run with its own text, even if the user has typed meanwhile.
    const url = await linkTo(reply.url, text)
    explorerPage.inert = text !== editor.text
    return { ...reply, url }
  },
}

part('picker').onchange = async ({ target }) => {
  const draft = drafts().find(({ id }) => id === Number(target.value))
  location.hash = formatLink(draft ? { name: draft.name, packed: await pack(draft.text) } : { name: target.value })
}

part('bounds').onchange = () => refreshExplorer()
part('bounds').onsubmit = event => {
  event.preventDefault()
  check()
}

part('stop').onclick = () => [checker, explorer].forEach(engine => engine?.end('You have stopped it.'))

part('download').onclick = () => {
  const href = URL.createObjectURL(new Blob([editor.text], { type: 'application/octet-stream' }))
  element('a', { href, download: fileName() }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}

part('share').onclick = async () => {
  const link = await linkTo(runOf(fragment()))
  if (link.length > MAX_LINK_CHARS || new Blob([editor.text]).size > MAX_SOURCE_BYTES) {
    return view.showMessage('The source and the run are too large for a link. Download the file, and save the scenario.')
  }

  try {
    await navigator.clipboard.writeText(new URL(`#${link}`, location).href)
    view.showMessage('The link is copied. It holds the source, the bounds and the run.')
  } catch {
    view.showMessage('The clipboard is not available. Copy the link from the address bar.')
  }
}

// Keys in this part of the page are not shortcuts of the explorer.
part('top').onkeydown = event => event.stopPropagation()
addEventListener('popstate', onNavigation)
onNavigation()
