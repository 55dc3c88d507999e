// Compares the time from the click on "Check" to the verdict with that of `heardof check FILE --threads 1`.
import assert from 'node:assert/strict'
import { formatLink } from '../web/link.js'
import { catalogueFile, check, checkNatively, startSite } from './support.js'

const MAX_RATIO = 3
// The fastest counts, on both sides. Each repetition has a new profile.
const REPETITIONS = 2
const CHECKS = [
  ['last_voting', { n: '1..5', phases: '2' }],
  ['ben_or', { n: '1..5' }],
  ['raft', { n: '3', phases: '2' }],
  ['pbft_normal', { n: '5' }],
]

const site = await startSite()
const rows = []
for (const [name, bounds] of CHECKS) {
  const link = formatLink({ name, bounds })
  let native = Infinity
  let browser = Infinity
  for (let repetition = 0; repetition < REPETITIONS; repetition += 1) {
    const start = performance.now()
    const { stdout } = checkNatively(catalogueFile(name), bounds)
    native = Math.min(native, (performance.now() - start) / 1000)

    const [, summary, seconds] = (await site.visit(`play/#${link}`, check)).match(/^(.*) \(([\d.]+) s\)$/)
    assert.ok(stdout.includes(summary), `${link}: ${summary}`)
    browser = Math.min(browser, Number(seconds))
  }
  rows.push({ link, 'native, s': Number(native.toFixed(2)), 'browser, s': browser, ratio: Number((browser / native).toFixed(2)) })
}
await site.stop()

console.table(rows)
assert.ok(rows.every(({ ratio }) => ratio <= MAX_RATIO), `a check takes more than ${MAX_RATIO} times as long as natively`)
