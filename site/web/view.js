// Fills the parts of playground.html. Every text becomes a text node, because it may come from a shared source.

const MAX_LISTED_DIAGNOSTICS = 20

export const part = name => document.getElementById(`pg-${name}`)

export function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties)
  node.append(...children.filter(Boolean))
  return node
}

// A sentence with `names`.
const prose = text => element('span', {}, ...text.split('`').map((piece, k) => (k % 2 ? element('code', {}, piece) : piece)))
const banner = (verdict, text) => element('p', { className: `verdict ${verdict}` }, prose(text))

export function showMessage(text) {
  part('message').hidden = !text
  part('message').replaceChildren(prose(text))
}

// `groups` has a label and names for each group of the catalogue.
export function showPicker(current, groups, drafts) {
  const group = (label, options) => element('optgroup', { label }, ...options)
  const time = id => new Date(id).toLocaleString([], { dateStyle: 'short', timeStyle: 'short' })
  const edits = drafts.map(({ id, name }) => new Option(`${name}, ${time(id)}`, id))
  part('picker').replaceChildren(
    element('option', { selected: true, hidden: true }, `${current}.rs`),
    ...(drafts.length ? [group('Your edits', edits)] : []),
    ...groups.map(({ label, names }) => group(label, names.map(name => new Option(name)))),
  )
}

// The bounds as options of `heardof check`.
function options({ param = '', induction, ...numbers }) {
  const quoted = word => (/^[\w.=,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)
  return [
    ...Object.entries(numbers).map(([key, value]) => `${key === 'n' ? '-' : '--'}${key} ${quoted(value)}`),
    ...param.split(/\s+/).filter(Boolean).map(value => `--param ${quoted(value)}`),
    ...(induction ? ['--induction'] : []),
  ]
}

// A line breaks between two options, not within one.
const boundsCode = bounds => element('code', {}, ...options(bounds).flatMap((option, k) => [k > 0 && ' ', element('b', {}, option)]))
const isEmpty = bounds => Object.keys(bounds).length === 0

export function showCommands(file, bounds) {
  part('commands').textContent = `heardof check ${[file, ...options(bounds), '--rustc'].join(' ')}\nheardof prove ${file}`
}

export function showRemovedBounds(bounds, checkWithThem) {
  part('removed').hidden = isEmpty(bounds)
  part('removed').replaceChildren(
    element('span', {}, 'The source has changed, so its original bounds ', boundsCode(bounds), ' no longer apply.'),
    element('button', { onclick: checkWithThem }, 'Check with them'),
  )
}

export function showDiagnostics(diagnostics, goTo) {
  const item = ({ severity, from, message, help }) => element(
    'li',
    { className: severity === 'error' ? 'violated' : 'undecided' },
    element('button', { className: 'link', onclick: () => goTo(from) }, `${severity} in line ${from.line}`),
    prose(`: ${message}`),
    element('p', { className: 'hint' }, prose(help)),
  )
  part('diagnostics').replaceChildren(...diagnostics.slice(0, MAX_LISTED_DIAGNOSTICS).map(item))
}

export function showProgress(text) {
  part('result').replaceChildren(element('p', { className: 'notice' }, text))
}

export function showFailure(text) {
  part('result').replaceChildren(banner('undecided', `Not checked. ${text}`))
}

// States which bounds have limited a check.
function boundsInForce(bounds, verdict, checkWithoutBounds) {
  const line = (...children) => element('p', { id: 'pg-in-force', className: 'notice pg-offer' }, ...children)
  if (isEmpty(bounds)) return line('No bounds were set, so the search chose them.')

  const mayHideViolation = verdict !== 'violated'
  return line(
    element('span', {}, 'Bounds: ', boundsCode(bounds), mayHideViolation && '. A search without them may find more.'),
    mayHideViolation && element('button', { onclick: checkWithoutBounds }, 'Check without bounds'),
  )
}

export function showOutcome({ verdict, summary, figures, details, violations }, { seconds, bounds, stepThrough, checkWithoutBounds }) {
  const item = ({ title, why, run, remark }) => element(
    'li',
    { className: 'violated' },
    run && element('button', { className: 'pg-step', onclick: () => stepThrough(run) }, 'Step through'),
    prose(title),
    ...why.map(line => element('p', { className: 'why' }, prose(line))),
    remark && element('p', { className: 'hint' }, remark),
  )
  part('result').replaceChildren(
    banner(verdict, `${summary} (${seconds.toFixed(2)} s)`),
    boundsInForce(bounds, verdict, checkWithoutBounds),
    element('ul', {}, ...violations.map(item)),
    element('pre', { id: 'pg-figures' }, figures),
    element('pre', { id: 'pg-details' }, details),
  )
}

export const explorerNotice = text => element('p', { className: 'notice', role: 'status' }, text).outerHTML

// The HTML that stands for the explorer while there is no run to show.
export function explorerFailure(name, text) {
  const restart = element('button', {}, 'New run')
  restart.dataset.act = JSON.stringify({ do: 'new' })
  return element('header', {}, element('h1', {}, name), restart).outerHTML + banner('undecided', text).outerHTML
}
