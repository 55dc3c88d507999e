// The worker in Chromium against the native program: the same verdict, bounds, and counts of states and successors.
import assert from 'node:assert/strict'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { after, test } from 'node:test'
import { BUILD, ROOT, SITE } from '../scripts/paths.js'
import { catalogueText, checkNatively, probe, startSite } from './support.js'

const VERDICTS = ['holds', 'violated', 'refused', 'undecided']

const site = await startSite()
after(site.stop)

// Calls `work` with a function that checks a text in a new worker, as the page does.
const withWorker = work => site.visit('play/', async page => {
  await page.route('**/engine.js', route => route.fulfill({ path: join(ROOT, 'site/web/engine.js') }))
  await work((text, bounds) => page.evaluate(async ([text, bounds]) => {
    const { Engine } = await import('./engine.js')
    const engine = new Engine('checked.rs', text)
    const failure = error => ({ verdict: engine.ended ? 'crashed' : 'refused', summary: error.message })
    return engine.call('check', bounds).catch(failure).finally(() => engine.end())
  }, [text, bounds]))
})

function assertSame(outcome, subject, bounds) {
  const { status, stdout, stderr } = checkNatively(subject, bounds)
  const both = `${subject} ${JSON.stringify(bounds)}\n${stdout}${stderr}\n${JSON.stringify(outcome, null, 1)}`
  assert.equal(outcome.verdict, VERDICTS[status], both)
  if (outcome.verdict === 'refused') return

  const lines = stdout.split('\n')
  const rows = outcome.figures.split('\n').slice(2)
  assert.ok([...rows, ...outcome.details.split('\n')].every(line => lines.includes(line)), both)
  assert.ok(stdout.includes(`\n${outcome.summary} (`), both)
}

test('every algorithm of the catalogue, right or wrong', context => withWorker(async check => {
  const names = readdirSync(join(SITE, 'play/algorithms')).map(file => basename(file, '.rs'))
  assert.ok(['one_third_rule', 'raft_figure8', 'otr_half'].every(name => names.includes(name)))

  for (const name of names) {
    await context.test(name, async () => {
      const text = catalogueText(name)
      // A Byzantine process needs three others.
      const bounds = { n: text.includes('Faults::Byzantine') ? '4' : '3', phases: '1' }
      const outcome = await check(text, bounds)
      assertSame(outcome, name, bounds)
      assert.match(outcome.figures, /^\d/m, 'states were counted')

      const longer = { n: '2', phases: '2' }
      assertSame(await check(text, longer), name, longer)
    })
  }
}))

test('searches, induction and the other bounds', () => withWorker(async check => {
  for (const [name, bounds, verdict] of [
    ['otr_half', {}, 'violated'],
    ['two_phase_commit', {}, 'holds'],
    ['last_voting_published', { n: '1', induction: 'on' }, 'violated'],
    ['one_third_rule', { n: '3', induction: 'on' }, 'holds'],
    ['flood_min', { n: '3', values: '3', param: 'f=1' }, 'holds'],
    ['flood_min', { n: '3', param: 'f=3' }, 'refused'],
    ['flood_min', { n: '0' }, 'refused'],
  ]) {
    const outcome = await check(catalogueText(name), bounds)
    assertSame(outcome, name, bounds)
    assert.equal(outcome.verdict, verdict, name)
  }
}))

test('the sources that aim at weak spots of the checker', context => withWorker(async check => {
  const folder = join(ROOT, 'testdata/verdicts')
  const cases = readdirSync(folder, { recursive: true }).filter(file => file.endsWith('.rs')).flatMap(file => {
    const text = readFileSync(join(folder, file), 'utf8')
    const n = text.match(/^\/\/ expect: check -n (\S+) =>/m)?.[1]
    // Its search would use the whole budget, and then the clock decides where it ends.
    const bounds = file === 'safety_ends_runs_by_round.rs' ? { n, phases: '2' } : { n }
    // The playground has one file with one algorithm.
    const fits = !/^(pub )?mod \w+;/m.test(text) && file !== 'copies_of_copies_share_key.rs'
    return n && fits ? [{ file, text, bounds }] : []
  })
  assert.ok(cases.length > 40)

  for (const { file, text, bounds } of cases) {
    await context.test(file, async () => assertSame(await check(text, bounds), join(folder, file), bounds))
  }
}))

test('a usize has 64 bits, although that of WebAssembly has 32', () => withWorker(async check => {
  const file = join(BUILD, 'probe.rs')
  const bounds = { n: '2', phases: '1' }
  for (const condition of [
    'mailbox.any(|phase| phase.number() + 1 == 0)',
    'Phase::new(4294967296).number() > 0',
    'Phase::new(4294967296).rotate(3).index() == 1',
    'vec![true].get(4294967296).is_none()',
    'mailbox.map(|_| Some(4294967296usize)).mean_ranked(0, 1, 1).is_some_and(|mean| mean > 0)',
  ]) {
    const text = probe(`p.bad = ${condition};`)
    writeFileSync(file, text)
    const outcome = await check(text, bounds)
    assertSame(outcome, file, bounds)
    assert.equal(outcome.verdict, 'violated', condition)
  }

  const { verdict, summary } = await check(probe('p.bad = ctx.is_quorum(4294967296);'), bounds)
  assert.equal(verdict, 'crashed')
  assert.match(summary, /needs a 64-bit target/)
}))
