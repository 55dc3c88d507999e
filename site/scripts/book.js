// Renders the book, with links that open its algorithms in the playground. The chapters themselves stay readable in the repository.
//
// Example: `heardof check raft_figure8 -n 3` becomes a link to `play/#algorithm=raft_figure8&n=3&check=`.
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join, posix } from 'node:path'
import { formatLink, pack } from '../web/link.js'
import { BUILD, ROOT, SITE } from './paths.js'

// The parts of a chapter that may get a link: a block of code, a link, and inline code. A block in
// a list gets none, but has to be matched: its fences would otherwise count as inline code.
const TOKEN = /^```(?<info>.*)\n(?<block>[^]*?)^```$|^ +```[^]*?^ +```$|\[(?<label>[^[\]]*)\]\((?<target>[^)]*)\)|`(?<code>[^`]+)`/gm
const COMMAND = /^(?:\$ )?heardof (?<verb>check|explore|prove|explain|mutants|simulate) (?<subject>\S+)(?<options>.*)$/

const hasOneAlgorithm = text => text.match(/^#\[spec\b/gm)?.length === 1 && text.includes('#[process]')
const url = async (name, text, check) => `play/index.html#${formatLink({ name, ...check, packed: text && (await pack(text)) })}`

export async function buildBook(catalogue) {
  const book = join(BUILD, 'book')
  rmSync(book, { recursive: true, force: true })
  cpSync(join(ROOT, 'docs/book'), book, { recursive: true })

  for (const file of readdirSync(join(book, 'src')).filter(file => file.endsWith('.md') && file !== 'SUMMARY.md')) {
    const path = join(book, 'src', file)
    writeFileSync(path, await new Chapter(catalogue).link(readFileSync(path, 'utf8').replaceAll('\r\n', '\n')))
  }
  execFileSync('mdbook', ['build', book, '--dest-dir', SITE], { stdio: 'inherit' })
}

class Chapter {
  // The files that the reader has saved and edited so far.
  files = new Map()

  constructor(catalogue) {
    this.catalogue = catalogue
  }

  async link(markdown) {
    const replacements = []
    for (const { 0: token, groups: { info, block, label, target, code } } of markdown.matchAll(TOKEN)) {
      if (block !== undefined) replacements.push(token + (await this.linksAfter(info, block)))
      else if (target !== undefined) replacements.push(await this.retarget(label, target))
      else replacements.push(code === undefined ? token : await this.inline(code))
    }
    return markdown.replace(TOKEN, () => replacements.shift())
  }

  async inline(code) {
    const target = this.catalogue.has(code) ? await url(code) : /^heardof (check|explore) /.test(code) && (await this.command(code))?.target
    return target ? `[\`${code}\`](${target} "Open in the playground")` : `\`${code}\``
  }

  async linksAfter(info, block) {
    const [language, file] = info.split(' ')
    const targets = new Map()
    if (language === 'rust' && hasOneAlgorithm(block)) {
      const subject = file ?? 'example.rs'
      // rustdoc hides the lines that begin with `# `.
      this.files.set(subject, block.replace(/^# /gm, ''))
      targets.set(subject, await url(basename(subject, '.rs'), this.files.get(subject)))
    } else if (language === 'diff' && this.files.has(file)) {
      this.files.set(file, patched(this.files.get(file), block))
    } else {
      for (const line of block.split('\n')) {
        const found = await this.command(line)
        if (found && !targets.has(found.subject)) targets.set(found.subject, found.target)
      }
    }

    const links = [...targets].map(([subject, target]) => `[Open \`${subject}\` in the playground](${target})`)
    return links.length ? `\n\n${links.join(' · ')}\n` : ''
  }

  async command(line) {
    const { verb, subject, options } = line.match(COMMAND)?.groups ?? {}
    if (!this.catalogue.has(subject) && !this.files.has(subject)) return null

    const isCheck = verb === 'check' || options.includes(' --check')
    // A link cannot express the other options of `explore`.
    if (verb === 'explore' && !isCheck && options.split('#')[0].trim()) return null

    const check = isCheck ? { bounds: boundsOf(options), only: options.match(/ --only (\S+)/)?.[1] ?? '' } : {}
    return { subject, target: await url(basename(subject, '.rs'), this.files.get(subject), check) }
  }

  // The site has no other files of the repository than the book and the algorithms.
  async retarget(label, target) {
    if (!target.startsWith('../')) return `[${label}](${target})`

    const path = posix.join('docs/book/src', target)
    const name = basename(path, '.rs')
    if (path === 'site') return `[${label}](play/index.html)`
    if (path.startsWith('algorithms/src/') && this.catalogue.has(name)) return `[${label}](${await url(name)})`

    const text = path.endsWith('.rs') ? readFileSync(join(ROOT, path), 'utf8') : ''
    if (hasOneAlgorithm(text)) return `[${label}](${await url(name, text)})`
    return process.env.SOURCE_URL ? `[${label}](${process.env.SOURCE_URL}/${path})` : `${label} (\`${path}\`)`
  }
}

function boundsOf(options) {
  const bounds = options.includes('--induction') ? { induction: 'on' } : {}
  for (const [, key, value] of options.matchAll(/ --?(n|values|phases|param) (\S+)/g)) {
    bounds[key] = key in bounds ? `${bounds[key]} ${value}` : value
  }
  return bounds
}

function patched(text, diff) {
  const without = sign => diff.split('\n').filter(line => !line.startsWith(sign)).map(line => line.slice(1)).join('\n')
  if (!text.includes(without('+'))) throw new Error(`this diff of the book does not apply:\n${diff}`)
  return text.replace(without('+'), () => without('-'))
}
