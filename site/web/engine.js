// A worker that has read one source. Example: `await new Engine('agree.rs', text).call('check', { n: '4' })`.

let compiled = null

// All workers share one compilation. It does not stream, because that would need the server to know the media type.
function compile() {
  compiled ??= download('heardof.wasm').then(response => response.arrayBuffer()).then(WebAssembly.compile)
  compiled.catch(() => { compiled = null })
  return compiled
}

export async function download(path) {
  const response = await fetch(path).catch(() => null)
  if (!response?.ok) throw new Error(`${path} could not be downloaded`)
  return response
}

export class Engine {
  // The error with which the worker has ended.
  ended = null
  #worker = new Worker('worker.js')
  // The worker answers in the order of the calls.
  #pending = []
  // `null` once the worker has it.
  #source

  constructor(file, text, onProgress) {
    this.#source = { file, text }
    this.#worker.onerror = event => this.end(`The worker has failed: ${event.message ?? 'its script could not be loaded'}.`)
    this.#worker.onmessage = ({ data }) => {
      if (this.ended) return
      if ('progress' in data) onProgress?.(data.progress)
      else if ('crash' in data) this.end(data.crash)
      else if ('error' in data) this.#pending.shift().reject(new Error(data.error))
      else this.#pending.shift().resolve(data.result)
    }
  }

  call(method, argument) {
    if (this.ended) return Promise.reject(this.ended)

    const post = module => {
      this.#worker.postMessage({ start: this.#source && { module, ...this.#source }, method, argument })
      this.#source = null
    }
    compile().then(post).catch(error => this.end(`The playground cannot start: ${error.message}.`))
    return new Promise((resolve, reject) => this.#pending.push({ resolve, reject }))
  }

  end(reason) {
    this.ended ??= new Error(reason)
    this.#worker.terminate()
    this.#pending.splice(0).forEach(({ reject }) => reject(this.ended))
  }
}
