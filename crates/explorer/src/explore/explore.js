// Sends the user's actions to the program, and shows the HTML that it returns. The script knows nothing about algorithms or runs.
const byId = id => document.getElementById(id)
const page = byId('page')
const POLL_MS = 400
let queue = Promise.resolve()
let waiting = 0
let version = null
let isRendering = false
// The round of the diagram that the user has clicked. It keeps its place in the window.
let anchor = null
let isPointing = false

const fragment = () => location.hash.slice(1)
const runOf = url => url.replace(/(&process=\d+)?&at=\d+$/, '')
// The entries that this page has added to the history are numbered, so that "undo" never leaves the page.
const depth = () => history.state?.depth ?? 0

// The host answers calls, and watches the source. It is the server of the command, unless the document has defined another.
const host = globalThis.heardofHost ?? { call: callServer, watch: poll }

function say(text) {
  byId('activity').hidden = !text
  byId('activity').textContent = text
}

// Actions run in order, each on the URL that the one before has left.
function send(action) {
  waiting += 1
  page.ariaBusy = 'true'
  queue = queue.then(() => perform(action)).catch(error => say(error.message)).then(() => {
    waiting -= 1
    page.ariaBusy = String(waiting > 0)
    if (waiting === 0) anchor = null
  })
}

async function perform(action) {
  const [url, start] = [fragment(), performance.now()]
  const doing = action.do === 'search' ? 'Searching for a violation' : 'Computing'
  const timer = setInterval(() => say(`${doing}… ${Math.round((performance.now() - start) / 1000)} s`), 500)
  try {
    const reply = await host.call({ url, action })
    say('')
    // If the user has gone to another URL meanwhile, that one is shown next.
    if (fragment() === url) receive(action, url, reply)
  } finally {
    clearInterval(timer)
  }
}

function receive(action, url, reply) {
  if (action.do === 'suggest') return byId('forgeries').replaceChildren(...reply.suggestions.map(text => new Option(text)))
  version = reply.version
  if (action.do !== 'show' && runOf(reply.url) !== runOf(url)) history.pushState({ depth: depth() + 1 }, '', '#' + reply.url)
  else if (reply.url !== url) history.replaceState(history.state, '', '#' + reply.url)
  render(reply.html)
  if (reply.left) keepBranch(reply.left, url)
  if (reply.file) download(reply.file)
  const refusal = page.querySelector('.refusal')
  byId('problem').hidden = !refusal
  byId('problem').textContent = refusal?.textContent
  if (action.do === 'load' && !refusal) byId('editor').close()
  if (reply.text) {
    byId('text').value = reply.text
    byId('editor').showModal()
  }
}

function render(html) {
  const [focused, isOpen] = [document.activeElement, byId('findings')?.open]
  const [key, wasInGrid] = [focused?.dataset.act ?? focused?.dataset.local, focused?.closest('.matrix')]
  const [lastScroll, lastRound, lastTop] = [byId('now')?.scrollTop, byId('diagram')?.dataset.at, topOf(anchor)]
  isRendering = true
  page.innerHTML = html
  isRendering = false
  document.title = `${page.querySelector('h1').textContent} · heardof explore`
  if (isOpen && byId('findings')) byId('findings').open = true
  const controls = [...page.querySelectorAll('[data-act], [data-local]')]
  const same = key && controls.find(control => (control.dataset.act ?? control.dataset.local) === key)
  ;(same || (wasInGrid && page.querySelector('.message')))?.focus({ preventScroll: true })
  if (same?.matches('input') && focused.matches('input')) keepTyping(focused, same)
  page.querySelectorAll('.values').forEach(values => centre(values, values.querySelector('[aria-pressed=true]')))
  centre(page.querySelector('.timeline'), page.querySelector('[aria-current]'))
  byId('now')?.scrollTo(0, lastScroll)
  const diagram = byId('diagram')
  if (!diagram) return
  const round = rowOf(Number(diagram.dataset.first) + Number(diagram.dataset.at) - 1)
  round?.classList.add('current')
  // Only beside the diagram does the round stay in view while the page scrolls.
  const isBeside = getComputedStyle(byId('now')).display !== 'contents'
  if (anchor !== null) scrollBy(0, topOf(anchor) - lastTop)
  else if (isBeside && lastRound && diagram.dataset.at !== lastRound) round?.scrollIntoView({ block: 'nearest' })
}

const rowOf = round => page.querySelector(`#diagram [data-round="${round}"]`)
const topOf = round => rowOf(round)?.getBoundingClientRect().top

// An answer replaces the field that the user has entered meanwhile. The new one takes over its unsent text and its selection.
function keepTyping(old, field) {
  if (old.value !== old.defaultValue) field.value = old.value
  if (field.value === old.value) field.setSelectionRange(old.selectionStart, old.selectionEnd, old.selectionDirection)
  else field.select()
}

function centre(container, element) {
  if (!element) return
  const [outer, inner] = [container.getBoundingClientRect(), element.getBoundingClientRect()]
  container.scrollLeft += inner.left + inner.width / 2 - outer.left - outer.width / 2
}

function download({ name, text }) {
  const href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }))
  Object.assign(document.createElement('a'), { href, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60000)
}

let branches = JSON.parse(sessionStorage.getItem('branches') ?? '[]')

function keepBranch(label, url) {
  branches = [...branches.filter(branch => runOf(branch.url) !== runOf(url)), { label, url }].slice(-8)
  showBranches()
  sessionStorage.setItem('branches', JSON.stringify(branches))
}

function showBranches() {
  const links = branches.map(({ label, url }) => Object.assign(document.createElement('a'), { href: '#' + url, textContent: label }))
  byId('branches').replaceChildren('Other branches:', ...links)
  byId('branches').hidden = !links.length
}

const local = {
  undo: () => { queue = queue.then(() => depth() > 0 && history.back()) },
  redo: () => { queue = queue.then(() => history.forward()) },
  help: () => byId('help').showModal(),
  close: () => document.querySelector('dialog[open]').close(),
}

document.addEventListener('click', event => {
  const [button, round, branch] = ['button', '[data-round]', '#branches a'].map(selector => event.target.closest(selector))
  // The arrow keys step through the run after a click. Only the keyboard leaves the focus in the grid.
  if (event.detail > 0) button?.blur()
  // The second half of a double click may hit the button that has moved up.
  if (button?.ariaDisabled === 'true' || (event.detail > 1 && button?.hasAttribute('data-once'))) return
  if (button?.dataset.local) return local[button.dataset.local]()
  if (button?.dataset.act) {
    const action = JSON.parse(button.dataset.act)
    send(button.dataset.field ? { ...action, value: byId(button.dataset.field).value } : action)
  } else if (round) {
    anchor = round.dataset.round
    send({ do: 'go', at: Number(round.dataset.round) - Number(byId('diagram').dataset.first) + 1 })
    const link = event.target.dataset.link?.split(' ').map(Number)
    if (link) send({ do: 'toggle', from: link[0], to: link[1] })
  } else if (branch) {
    event.preventDefault()
    history.pushState({ depth: depth() + 1 }, '', branch.href)
    send({ do: 'show' })
  }
})

// A field that loses the focus to a click sends its value first. The answer waits for the click, which it would otherwise swallow.
let released = Promise.resolve()
document.addEventListener('pointerdown', event => {
  isPointing = true
  if (!event.target.closest('button')) return
  released = new Promise(resolve => ['pointerup', 'pointercancel'].forEach(name => addEventListener(name, () => setTimeout(resolve), { once: true })))
})

// Sends the value of a field once: `defaultValue` is the last one that was sent or received.
function commit(field) {
  if (isRendering || !field.dataset.act || field.value === field.defaultValue) return
  field.defaultValue = field.value
  const click = released
  queue = queue.then(() => click)
  send({ ...JSON.parse(field.dataset.act), value: field.value })
}

// Text that a field has taken over causes no `change` event, so leaving the field and Enter send it too.
document.addEventListener('focusout', ({ target }) => target.matches('input') && commit(target))

document.addEventListener('change', async ({ target }) => {
  commit(target)
  if (isPointing && target.matches('select')) target.blur()
  if (target.id === 'file' && target.files.length) byId('text').value = await target.files[0].text()
})

document.addEventListener('focusin', ({ target }) => target.getAttribute('list') === 'forgeries' && send({ do: 'suggest' }))

// Moves the focus to the nearest control in that direction.
function moveInGrid(cell, [right, down]) {
  const rows = [...cell.closest('table').rows]
  for (let [x, y] = [cell.cellIndex + right, cell.parentElement.rowIndex + down]; rows[y] && x >= 0 && x < rows[0].cells.length; x += right, y += down) {
    const control = rows[y].cells[x]?.querySelector('button, input, select')
    if (control) return control.focus()
  }
}

document.addEventListener('keydown', event => {
  isPointing = false
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.isContentEditable || document.querySelector('dialog[open]')) return
  if (event.key === 'Escape') return event.target.blur()
  if (event.key === 'Enter' && !event.isComposing && event.target.matches('input')) return commit(event.target)
  const direction = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key]
  const cell = event.target.closest('.matrix :is(td, th)')
  const leavesEmptyField = event.target.matches('.matrix input') && !event.target.value && direction?.[0]
  if (event.target.matches('input, select, textarea') && !leavesEmptyField) return
  const key = { n: 'ArrowRight', p: 'ArrowLeft' }[event.key] ?? event.key
  const button = [...page.querySelectorAll('[data-key]')].find(button => button.dataset.key === key)
  if (cell && direction) moveInGrid(cell, direction)
  else if (key === 'g') (page.querySelector('.message:not(.empty)') ?? page.querySelector('.main :is(.message, select, input)'))?.focus()
  else if (key === 'e') [...page.querySelectorAll('.expression input')].pop()?.focus()
  // While answers are outstanding, a button may be disabled only in the old page.
  else if (button?.dataset.act && waiting > 0) send(JSON.parse(button.dataset.act))
  else if (button) button.click()
  else return
  event.preventDefault()
})

async function callServer(request) {
  try {
    const response = await fetch('/call', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(request) })
    if (!response.ok) throw new Error(await response.text())
    return await response.json()
  } catch (error) {
    throw new Error(`No answer from heardof explore: ${error.message}`)
  }
}

async function poll() {
  try {
    const current = waiting === 0 ? await (await fetch('/version')).json() : version
    if (current !== version && waiting === 0) send({ do: 'show' })
  } catch {
    version = null
    say('heardof explore has ended. Start it again on the same port to continue this run.')
  }
  setTimeout(poll, POLL_MS)
}

addEventListener('popstate', () => send({ do: 'show' }))
showBranches()
send({ do: 'show' })
host.watch(send)
