// The playground and the book, as a reader uses them.
import assert from 'node:assert/strict'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { ROOT, SITE } from '../scripts/paths.js'
import { MAX_LINK_CHARS, MAX_SOURCE_BYTES, parseLink } from '../web/link.js'
import { catalogueFile, catalogueText, check, linkWith, probe, settled, startSite } from './support.js'

const MAX_DOWNLOAD_BYTES = 4_000_000
const ORIGINAL = catalogueText('one_third_rule')
const WEAKENED = ORIGINAL.replace('3 * mailbox.count(|m| m == v) > 2 * ctx.n()', '2 * mailbox.count(|m| m == v) >= ctx.n()')
// Only the search finds its violation. With `-n 1..5` it holds.
const WAL_FENCE_BUG = readFileSync(join(ROOT, 'target/twins/site/testdata/wal_fence_bug.rs'), 'utf8')
// It is violated with three processes, and holds with two.
const BAD_WITH_THREE = probe('p.bad = ctx.n() == 3;').replace('Faults::Byzantine { at_most: 1 }', 'Faults::Benign')

const site = await startSite()
after(site.stop)

async function paste(page, text) {
  await page.evaluate(text => navigator.clipboard.writeText(text), text)
  await page.press('.cm-content', 'ControlOrMeta+a')
  await page.keyboard.press('ControlOrMeta+v')
  await settled(page)
}

async function downloaded(page) {
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('#pg-download')])
  return readFileSync(await download.path(), 'utf8')
}

async function click(page, selector) {
  await page.click(selector)
  await settled(page)
}

const formBounds = page => page.$eval('#pg-bounds', form => Object.fromEntries([...new FormData(form)].filter(([, value]) => value)))

test('a file pasted over an example gets a search and a new run', () => site.visit('play/', async page => {
  await paste(page, `\uFEFF${WAL_FENCE_BUG.replaceAll('\n', '\r\n')}`)
  assert.equal(await downloaded(page), WAL_FENCE_BUG)
  assert.match(await page.textContent('#page > .notice'), /this is a new run/)
  assert.match(await page.textContent('#verdict'), /No violation in this run of 1 round/)

  assert.match(await check(page), /^VIOLATED/)
  await settled(page)
  assert.match(await page.textContent('#verdict.violated'), /durable/)
}))

test('an edit removes every bound of the link, also from the URL', async () => {
  const bounds = { n: '2', values: '1', phases: '1', param: 'f=1', induction: 'on' }
  await site.visit(await linkWith(BAD_WITH_THREE, bounds), async page => {
    assert.deepEqual(await formBounds(page), bounds)
    await page.press('.cm-content', 'Space')
    await settled(page)
    assert.deepEqual(await formBounds(page), {})
    assert.equal(await page.textContent('#pg-removed code'), '-n 2 --values 1 --phases 1 --param f=1 --induction')

    await page.reload()
    await settled(page)
    assert.match(await check(page), /^VIOLATED/)
    assert.match(await page.textContent('#pg-in-force'), /^No bounds were set/)
  })
})

test('an edit keeps the bounds that the user has typed, and the verdict names them', async () => {
  await site.visit(await linkWith(BAD_WITH_THREE, { n: '2', phases: '2' }), async page => {
    await page.fill('[name=phases]', '1')
    await paste(page, BAD_WITH_THREE)
    assert.deepEqual(await formBounds(page), { phases: '1' })

    await page.click('#pg-removed button')
    assert.match(await page.textContent('#pg-result .verdict'), /^holds/)
    assert.equal(await page.textContent('#pg-in-force code'), '-n 2 --phases 1')

    await paste(page, BAD_WITH_THREE)
    assert.deepEqual(await formBounds(page), { phases: '1' }, 'restored bounds last for one text')

    await page.fill('[name=n]', '2')
    assert.match(await check(page), /^holds/)
    await page.click('#pg-in-force button')
    assert.match(await page.textContent('#pg-result .verdict'), /^VIOLATED/)
  })
})

test('a run gives way to a new one if it does not fit the edited text', async () => {
  await site.visit(await linkWith(BAD_WITH_THREE), async page => {
    const renamedRound = BAD_WITH_THREE.replaceAll('Exchange', 'Vote')
    const otherInput = renamedRound.replace('Input = ()', 'Input = bool').replace('_input: ()', '_input: bool')
    const renamedAlgorithm = otherInput.replaceAll('Probe', 'Other')
    const commented = `${BAD_WITH_THREE}// A comment.`

    for (const text of [commented, renamedRound, otherInput, renamedAlgorithm]) {
      const isKept = text === commented
      await click(page, '[data-key=ArrowRight]')
      // A text with errors in between must not hide the change.
      await paste(page, 'struct')
      await paste(page, text)
      assert.match(await page.textContent('#page .timeline'), isKept ? /rounds01$/ : /rounds0$/, text)
      assert.equal(await page.isVisible('#page > .notice:has-text("this is a new run")'), !isKept, text)
      assert.equal(await page.locator('#verdict.undecided').count(), 0, text)
    }

    // The explorer's undo returns to a run of the first algorithm.
    await page.goBack()
    await page.waitForSelector('#page > .notice:has-text("this is a new run")')
    await settled(page)
    assert.equal(await page.textContent('#page h1'), 'other')
  })
})

test('an edit hides the verdict on the run at once', () => site.visit('play/', async page => {
  assert.ok(await page.isVisible('#verdict'))
  // The stopped clock delays the explorer's refresh.
  await page.clock.pauseAt(Date.now() + 60_000)
  await page.press('.cm-content', 'Space')
  await page.waitForSelector('#verdict', { state: 'hidden' })
}))

test('a damaged run in a link gives an error in one piece', () => site.visit(
  'play/#algorithm=raft&run=heardof+scenario+1;algorithm+raft;processes+3;phase+0+Missing;&at=0',
  async page => assert.match(await page.textContent('#verdict > span:only-child'), /^The run in the URL cannot be opened.*Missing/),
))

test('weaken a threshold, step through the counterexample, and share it', () => site.visit('play/', async page => {
  assert.match(await check(page), /^holds, checked for n = 1..5/)
  assert.match(await page.textContent('#pg-caveat'), /rustc has not confirmed/)
  assert.match(await page.textContent('#pg-commands'), /heardof prove one_third_rule.rs/)

  await paste(page, WEAKENED)
  assert.equal(await page.textContent('#pg-result'), '', 'an edit removes the verdict')
  await page.click('#pg-removed button')
  assert.match(await page.textContent('#pg-result .verdict'), /^VIOLATED/)
  await click(page, 'li:has-text("agreement") .pg-step')
  assert.match(await page.textContent('#verdict.violated'), /agreement/)

  const states = []
  for (const key of ['Home', 'ArrowRight']) {
    await page.keyboard.press(key)
    await settled(page)
    states.push(await page.textContent('.states'))
  }
  assert.doesNotMatch(states[0], /Some/)
  assert.ok(states[1].includes('Some(0)') && states[1].includes('Some(1)'), states[1])

  await page.click('#pg-share')
  await page.waitForSelector('#pg-message')
  await site.visit(await page.evaluate(() => navigator.clipboard.readText()), async other => {
    assert.equal(await other.textContent('#page'), await page.textContent('#page'))
    assert.equal(await downloaded(other), WEAKENED)
  })

  // The same choices are harmless after the repair, and the explorer's undo keeps it.
  await paste(page, ORIGINAL)
  assert.ok(await page.isVisible('#verdict.holds'))
  await page.goBack()
  await settled(page)
  assert.equal(await downloaded(page), ORIGINAL)
}))

test('the explorer shows the source, evaluates expressions and crashes processes', () => site.visit('play/', async page => {
  assert.match(await page.textContent('.listings'), /mailbox.most_often/)
  assert.ok((await page.locator('.listings .taken').count()) > 0)
  await page.fill('.expression input', '100 + s.n()')
  await page.keyboard.press('Enter')
  await settled(page)
  await click(page, '.matrix tfoot button')

  await page.reload()
  assert.match(await page.textContent('.values td'), /^10[1-9]$/)
  assert.equal(await page.textContent('.matrix tfoot button'), 'crashed')
}))

test('errors and warnings appear at their place', () => site.visit('play/', async page => {
  await paste(page, ORIGINAL.replace('p.x = v.clone()', '/* 🦀 */ p.x = missing'))
  assert.equal(await page.textContent('#page .verdict'), 'The source has errors.')
  await page.click('#pg-diagnostics button')
  assert.equal(await page.textContent('.cm-lintRange-error'), 'missing')
  assert.match(await check(page), /^Not checked/)

  await paste(page, probe('p.bad == true;'))
  assert.match(await page.textContent('#pg-diagnostics'), /^warning in line \d+: a statement of update has no effect/)
}))

test('markup in a shared source stays text', async () => {
  const markup = '</pre></textarea><img class=injected src=x><script class=injected>throw 1</script>'
  const text = probe(`p.bad = true; // ${markup}`).replace(/#\[(derive|round|property)/g, `/// ${markup}\n$&`)
  const assertIsText = async (page, selector) => {
    assert.ok((await page.textContent(selector)).includes(markup), selector)
    assert.equal(await page.locator('.injected').count(), 0)
  }

  await site.visit(await linkWith(text, { n: markup }), async page => {
    await assertIsText(page, '#pg-commands')
    await page.fill('[name=n]', '2')
    assert.match(await check(page), /^VIOLATED/)
    await click(page, '.pg-step')
    await assertIsText(page, '#page')
    await assertIsText(page, '.cm-content')
  })
})

test('a bad link gives a message, and keeps the edit', () => site.visit('play/', async page => {
  await paste(page, WEAKENED)
  for (const [link, message] of [
    [`play/#algorithm=a&source=1.${'A'.repeat(MAX_LINK_CHARS)}`, 'more than 1000000 characters'],
    [await linkWith(' '.repeat(100 * MAX_SOURCE_BYTES)), 'more than 1048576 bytes'],
    [(await linkWith(ORIGINAL)).slice(0, -8), 'damaged or cut off'],
    ['play/#algorithm=a&source=2.AAAA', 'unknown format'],
    ['play/#algorithm=nothing', 'the catalogue has no'],
    ['play/#algorithm=../a', 'a name of letters'],
  ]) {
    const newTab = await page.context().newPage()
    for (const tab of [newTab, page]) {
      await tab.goto(link)
      await tab.waitForSelector(`#pg-message:has-text("${message}")`)
      await settled(tab)
      assert.equal(await downloaded(tab), WEAKENED)
    }
    await newTab.close()
  }
}))

test('another algorithm does not replace an edit', () => site.visit('play/', async page => {
  await paste(page, WEAKENED)
  await page.selectOption('#pg-picker', 'ben_or_two_votes')
  await page.waitForSelector('#page h1:text("ben_or_two_votes")')
  await page.selectOption('#pg-picker', await page.getAttribute('[label="Your edits"] option', 'value'))
  await page.waitForSelector('#page h1:text("one_third_rule")')
  assert.equal(await downloaded(page), WEAKENED)
}))

for (const [what, statement, message] of [
  ['deep brackets', `p.bad = ${'('.repeat(5000)}true${')'.repeat(5000)};`, /nested|deep/],
  ['deep operators', `p.bad = ${'!'.repeat(8000)}true;`, /nested|deep/],
  [
    'exhausted memory',
    'if mailbox.is_empty() { let mut all = Vec::new(); for k in 0..1000usize { all.push(vec![k; 1000000]); } p.bad = all.is_empty(); }',
    /memory of the playground is exhausted/,
  ],
]) {
  test(`${what}: a message, and the edit is kept`, () => site.visit('play/', async page => {
    await paste(page, probe(statement))
    assert.match(await check(page), /^Not checked/)
    assert.match(await page.textContent('#pg-check'), message)

    await page.reload()
    await settled(page)
    assert.equal(await downloaded(page), probe(statement))
    await paste(page, ORIGINAL)
    await page.fill('[name=n]', '3')
    assert.match(await check(page), /^holds/)
  }))
}

test('a long check shows progress, and stops', () => site.visit('play/#algorithm=raft&n=1..7&phases=3', async page => {
  await page.click('#pg-run')
  await page.waitForSelector('#pg-result:has-text("initial configurations")')
  await page.click('#pg-stop')
  assert.match(await page.textContent('#pg-result .verdict'), /^Not checked. You have stopped it/)

  // This search ends only because the worker reads the clock.
  await click(page, '[data-key=f]')
  assert.match(await page.textContent('#page'), /No violation was found/)
}))

test('the book opens its algorithms with one click', async () => {
  for (const [chapter, link, verdict] of [
    ['tutorial', 'a[href*="agree&n=1..4"]', /^VIOLATED/],
    ['tutorial', 'a[href*="agree&n=1..5"]', /^holds/],
    ['errors', 'a:has-text("last_voting_published --induction")', /^NOT INDUCTIVE/],
    ['catalogue', 'a:text-is("two_phase_commit")', /^holds/],
    ['components', 'a:has-text("example.rs")', null],
  ]) {
    await site.visit(`${chapter}.html`, async page => {
      await click(page, link)
      assert.ok(await page.isVisible('#page .timeline'), link)
      if (verdict) assert.match(await check(page), verdict)
    })
  }
})

test('a command of the book runs its check, and opens the violation that it names', () => site.visit('tutorial.html', async page => {
  await page.click('a[href$="check=agreement"]')
  assert.match(await page.textContent('#verdict.violated'), /^\W*agreement/)
  assert.match(await page.textContent('#page .facts'), /n = 4/)
}))

test('every relative link of the book has a target', () => {
  for (const chapter of readdirSync(SITE).filter(file => file.endsWith('.html'))) {
    for (const [, file, fragment] of readFileSync(join(SITE, chapter), 'utf8').matchAll(/<a href="([^":#]+)(?:#([^"]*))?"/g)) {
      assert.ok(!file.startsWith('..') && existsSync(join(SITE, file)), `${chapter}: ${file}`)
      if (!file.startsWith('play/') || !fragment) continue

      const { name, packed } = parseLink(fragment.replaceAll('&amp;', '&'))
      assert.ok(packed || existsSync(catalogueFile(name)), `${chapter}: ${name}`)
    }
  }
})

test('llms.txt links every chapter as plain text', () => {
  const index = readFileSync(join(SITE, 'llms.txt'), 'utf8')
  for (const [, chapter] of readFileSync(join(ROOT, 'docs/book/src/SUMMARY.md'), 'utf8').matchAll(/\((\S+)\.md\)/g)) {
    assert.ok(index.includes(`(${chapter}.txt)`) && existsSync(join(SITE, `${chapter}.txt`)), chapter)
  }
})

test('the playground with all algorithms has at most 4 MB in gzip', context => {
  const files = readdirSync(join(SITE, 'play'), { recursive: true }).filter(file => file.includes('.'))
  const bytes = files.reduce((sum, file) => sum + gzipSync(readFileSync(join(SITE, 'play', file))).length, 0)
  context.diagnostic(`${bytes} bytes`)
  assert.ok(files.includes('heardof.wasm') && bytes <= MAX_DOWNLOAD_BYTES)
})
