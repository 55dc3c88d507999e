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

export function showCommands(file, { param = '', induction, ...numbers }) {
  const quoted = word => (/^[\w.=,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)
  const options = [
    ...Object.entries(numbers).map(([key, value]) => `${key === 'n' ? '-' : '--'}${key} ${quoted(value)}`),
    ...param.split(/\s+/).filter(Boolean).map(value => `--param ${quoted(value)}`),
    ...(induction ? ['--induction'] : []),
  ]
  part('commands').textContent = `heardof check ${[file, ...options, '--rustc'].join(' ')}\nheardof prove ${file}`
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

export function showOutcome({ verdict, summary, figures, details, violations }, seconds, stepThrough) {
  const item = ({ title, run, remark }) => element(
    'li',
    { className: 'violated' },
    run && element('button', { className: 'pg-step', onclick: () => stepThrough(run) }, 'Step through'),
    prose(title),
    remark && element('p', { className: 'hint' }, remark),
  )
  part('result').replaceChildren(
    banner(verdict, `${summary} (${seconds.toFixed(2)} s)`),
    element('ul', {}, ...violations.map(item)),
    element('pre', { id: 'pg-figures' }, figures),
    element('pre', { id: 'pg-details' }, details),
  )
}

// The HTML that stands for the explorer while there is no run to show.
export function explorerFailure(name, text) {
  const restart = element('button', {}, 'New run')
  restart.dataset.act = JSON.stringify({ do: 'new' })
  return element('header', {}, element('h1', {}, name), restart).outerHTML + banner('undecided', text).outerHTML
}
