// Assembles target/site from the book, the compiled module and web/. `site/run build` calls it.
import { build } from 'esbuild'
import { copyFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { buildBook } from './book.js'
import { BUILD, ROOT, SITE } from './paths.js'

const WEB = join(ROOT, 'site/web')
const PLAY = join(SITE, 'play')
const BINDINGS = join(BUILD, 'bindings/heardof_playground.js')
const MODULE = join(BUILD, 'bindings/heardof_playground_bg.wasm')
// The folders of algorithms/src.
const GROUPS = { '.': 'Algorithms', published: 'Published errors', newcomer: 'Typical mistakes' }
// CodeMirror writes its styles into the document.
const POLICY = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self' 'unsafe-inline'; connect-src 'self'; "
  + "img-src data:; base-uri 'none'; form-action 'none'"

const read = path => readFileSync(path, 'utf8')

async function readAssets() {
  writeFileSync(join(BUILD, 'bindings/package.json'), '{"type": "module"}')
  const { initSync, assets } = await import(pathToFileURL(BINDINGS))
  initSync({ module: readFileSync(MODULE) })
  return JSON.parse(assets())
}

// The explorer's document, with the playground above its page.
function compose(document) {
  const replacements = [
    [/<title>.*<\/title>/, `<meta http-equiv="Content-Security-Policy" content="${POLICY}">\n<title>Heardof playground</title>`],
    [/"\/explore.css"/, '"playground.css"'],
    [/<script src="\/explore.js"/, '<script src="playground.js" defer></script>\n<script src="explore.js"'],
    [/<body>/, `<body>\n${read(join(WEB, 'playground.html'))}`],
  ]
  return replacements.reduce((html, [pattern, replacement]) => {
    if (!pattern.test(html)) throw new Error(`explore.html does not contain ${pattern}`)
    return html.replace(pattern, () => replacement)
  }, document)
}

// The licences of the packages in the bundle.
function licences({ inputs }) {
  const packages = new Set(Object.keys(inputs).flatMap(path => path.match(/.*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []))
  const licence = folder => read(join(folder, readdirSync(folder).find(file => /^licen[cs]e/i.test(file))))
  return [...packages].map(folder => `${folder.split('node_modules/').at(-1)}\n\n${licence(folder)}`).join('\n\n')
}

const { document, script, style, texts } = await readAssets()
// An algorithm is named after its type, so the file `raft_figure_8` has `raft_figure8`.
const algorithms = texts.map(([path, text]) => ({ folder: dirname(path), name: basename(path).replace(/_(?=\d)/g, ''), text }))
const namesIn = folder => algorithms.filter(algorithm => algorithm.folder === folder).map(({ name }) => name)

// mdbook empties the directory, so it comes first.
await buildBook(new Set(algorithms.map(({ name }) => name)))

mkdirSync(join(PLAY, 'algorithms'), { recursive: true })
algorithms.forEach(({ name, text }) => writeFileSync(join(PLAY, 'algorithms', `${name}.rs`), text))
copyFileSync(MODULE, join(PLAY, 'heardof.wasm'))
writeFileSync(join(PLAY, 'index.html'), compose(document))
writeFileSync(join(PLAY, 'explore.js'), script)
writeFileSync(join(PLAY, 'playground.css'), style + read(join(WEB, 'playground.css')))

const catalogue = join(BUILD, 'catalogue.json')
writeFileSync(catalogue, JSON.stringify(Object.entries(GROUPS).map(([folder, label]) => ({ label, names: namesIn(folder) }))))
const { metafile } = await build({
  entryPoints: [join(WEB, 'playground.js'), join(WEB, 'worker.js')],
  alias: { 'heardof-bindings': BINDINGS, 'heardof-catalogue': catalogue },
  outdir: PLAY,
  bundle: true,
  minify: true,
  metafile: true,
})
writeFileSync(join(PLAY, 'licences.txt'), licences(metafile))
console.log(`written: ${SITE}`)
