// Serves target/site as plain files under a sub-path, and drives Chromium and the native program. `site/run` sets the variables.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import sirv from 'sirv'
import { ROOT, SITE } from '../scripts/paths.js'
import { formatLink, pack } from '../web/link.js'

const SUB_PATH = '/some/project'
const TIMEOUT_MS = 180_000

export const catalogueFile = name => join(SITE, 'play/algorithms', `${name}.rs`)
export const catalogueText = name => readFileSync(catalogueFile(name), 'utf8')
export const probe = statement => readFileSync(join(ROOT, 'site/testdata/probe.rs'), 'utf8').replace('p.bad = false;', statement)
export const linkWith = async (text, bounds) => `play/#${formatLink({ name: 'shared', bounds, packed: await pack(text) })}`

export async function startSite() {
  const files = sirv(SITE)
  const server = createServer((request, response) => {
    if (!request.url.startsWith(`${SUB_PATH}/`)) return response.writeHead(404).end()
    request.url = request.url.slice(SUB_PATH.length)
    files(request, response)
  })
  await once(server.listen(Number(process.env.PORT ?? 0), '127.0.0.1'), 'listening')
  const base = `http://127.0.0.1:${server.address().port}${SUB_PATH}/`
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] })

  // Calls `work` with a page of a new profile. A request outside the site, a missing file or an error of a script fails.
  async function visit(path, work) {
    const profile = await browser.newContext({ baseURL: base, permissions: ['clipboard-read', 'clipboard-write'] })
    const problems = []
    profile.setDefaultTimeout(TIMEOUT_MS)
    profile.on('request', request => request.url().startsWith(base) || problems.push(request.url()))
    profile.on('console', message => message.type() === 'error' && problems.push(message.text()))
    profile.on('weberror', event => problems.push(event.error().message))
    try {
      const page = await profile.newPage()
      await page.goto(path)
      if (path.includes('play/')) await settled(page)
      const result = await work(page)
      assert.deepEqual(problems, [])
      return result
    } finally {
      await profile.close()
    }
  }
  return { visit, stop: () => browser.close().then(() => server.close()) }
}

// Waits until the explorer shows the text of the editor.
export const settled = page => page.waitForSelector('#page[aria-busy=false]:not([inert])')

// Presses "Check", and returns the verdict.
export async function check(page) {
  await page.click('#pg-run')
  return page.textContent('#pg-result .verdict')
}

export function heardof(...words) {
  const { error, status, stdout, stderr } = spawnSync(process.env.HEARDOF, words, { encoding: 'utf8', maxBuffer: Infinity })
  assert.ifError(error)
  return { status, stdout, stderr }
}

export function checkNatively(file, { induction, ...bounds }) {
  const options = Object.entries(bounds).flatMap(([key, value]) => [key === 'n' ? '-n' : `--${key}`, value])
  return heardof('check', file, ...options, ...(induction ? ['--induction'] : []), '--threads', '1', '--details')
}
