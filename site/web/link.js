// The fragment of a playground URL: `algorithm=NAME&n=4&source=1.DATA&run=..&at=2`.
//
// `1` is the version of the format, and DATA the source in zlib and base64url. Without a source, the name is one of the catalogue.
// `check=TEXT` starts the check, and opens a violation whose name contains the text.
// Everything from `run=` on belongs to the explorer.

// Every browser takes a URL of this length.
export const MAX_LINK_CHARS = 1_000_000
// The reader's limit.
export const MAX_SOURCE_BYTES = 1 << 20
export const BOUNDS = ['n', 'values', 'phases', 'param', 'late', 'induction']
const VERSION = '1.'
// zlib expands by about 1000 at most, so one chunk exceeds the limit by little.
const CHUNK_BYTES = 1024

export function formatLink({ name, bounds, only, packed, run }) {
  const fields = new URLSearchParams({ algorithm: name, ...bounds, ...(packed && { source: packed }) })
  if (only !== undefined) fields.set('check', only)
  return run ? `${fields}&${run}` : String(fields)
}

export function parseLink(fragment) {
  if (fragment.length > MAX_LINK_CHARS) throw new Error(`it has more than ${MAX_LINK_CHARS} characters`)

  const run = runOf(fragment)
  const fields = new URLSearchParams(fragment.slice(0, fragment.length - run.length))
  const name = fields.get('algorithm') ?? ''
  // The name becomes that of a file, and part of a command.
  if (!/^\w{1,80}$/.test(name)) throw new Error('expected `algorithm=` and a name of letters, digits and `_`')

  const bounds = Object.fromEntries([...fields].filter(([key]) => BOUNDS.includes(key)))
  return { name, bounds, only: fields.get('check'), packed: sourceOf(fragment), run }
}

export function runOf(fragment) {
  const start = fragment.indexOf('&run=')
  return start < 0 ? '' : fragment.slice(start + 1)
}

// The packed source, or `null` for an algorithm of the catalogue.
export const sourceOf = fragment => new URLSearchParams(fragment.split('&run=')[0]).get('source')

export async function pack(text) {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream('deflate'))
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer())
  const base64 = btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''))
  return VERSION + base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

export async function unpack(packed) {
  if (!packed.startsWith(VERSION)) throw new Error('its source has an unknown format')

  const source = await inflate(packed.slice(VERSION.length)).catch(() => {
    throw new Error('its source is damaged or cut off')
  })
  if (source.size > MAX_SOURCE_BYTES) throw new Error(`its source has more than ${MAX_SOURCE_BYTES} bytes`)
  return source.text()
}

// Stops as soon as the result exceeds the limit.
async function inflate(base64) {
  let rest = Uint8Array.from(atob(base64.replaceAll('-', '+').replaceAll('_', '/')), char => char.charCodeAt(0))
  const pull = input => {
    if (rest.length === 0) return input.close()
    input.enqueue(rest.subarray(0, CHUNK_BYTES))
    rest = rest.subarray(CHUNK_BYTES)
  }
  const reader = new ReadableStream({ pull }).pipeThrough(new DecompressionStream('deflate')).getReader()

  const chunks = []
  for (let size = 0; size <= MAX_SOURCE_BYTES; size += chunks.at(-1).length) {
    const { done, value } = await reader.read()
    if (done) break
    chunks.push(value)
  }
  return new Blob(chunks)
}
