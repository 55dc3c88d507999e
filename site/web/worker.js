// Runs the Rust code for one source. Each message calls a method of `Playground` (src/lib.rs); the first also brings the source.
import { Playground, initSync } from 'heardof-bindings'

const PROGRESS_INTERVAL_MS = 100
let playground = null
let panic = null
let lastProgress = -Infinity

globalThis.heardofWorker = {
  panicked: message => { panic = message },
  progress(progress) {
    if (performance.now() - lastProgress < PROGRESS_INTERVAL_MS) return
    lastProgress = performance.now()
    postMessage({ progress })
  },
}

onmessage = ({ data: { start, method, argument } }) => {
  try {
    if (start) {
      initSync({ module: start.module })
      playground = new Playground(start.file, start.text)
    }
    postMessage({ result: JSON.parse(playground[method](JSON.stringify(argument))) })
  } catch (error) {
    // Rust returns its errors as strings. Anything else has interrupted it, and has left its memory inconsistent.
    postMessage(typeof error === 'string' ? { error } : { crash: explain(error) })
  }
}

function explain(error) {
  const advice = 'Download the file, and use the command line.'
  // A failed allocation is the only trap of this kind that no panic precedes.
  const isMemory = panic ? /capacity overflow/.test(panic) : /unreachable|out of memory/i.test(error.message)
  if (isMemory) return 'The memory of the playground is exhausted. Lower the bounds, or use the command line.'
  if (/stack|recursion|out of bounds/i.test(error.message)) return `The source is nested too deeply for this browser. ${advice}`
  return `The playground cannot continue (${panic ?? error.message}). ${advice}`
}
