// A round that is chosen stands out in the picture and in the table; pointing at a state shows what led to it. The page says the same without.
const stories = [...document.querySelectorAll('.story')]
let at = stories[0]
let chosen = null

const rounds = story => [...story.querySelectorAll('g.round')].map(round => Number(round.dataset.round))

function choose(story, round) {
  at = story
  chosen = round
  for (const other of stories) {
    other.classList.toggle('chosen', other === story && round !== null)
    for (const element of other.querySelectorAll('[data-round]')) {
      const number = Number(element.dataset.round)
      element.classList.toggle('on', other === story && number === round)
      element.classList.toggle('later', other === story && round !== null && number > round)
    }
    for (const element of other.querySelectorAll('[data-after]')) {
      element.classList.toggle('later', other === story && round !== null && Number(element.dataset.after) > round + 1)
    }
  }
  history.replaceState(null, '', round === null ? '#' + story.id : `#${story.id}.${round}`)
}

// A round that the user has not clicked may be out of sight.
function reveal(story, round) {
  choose(story, round)
  story.querySelector('.on')?.scrollIntoView({ block: 'nearest' })
}

document.addEventListener('click', event => {
  const element = event.target.closest('[data-round]')
  if (element) choose(element.closest('.story'), Number(element.dataset.round))
})

document.addEventListener('keydown', event => {
  const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key]
  if (!at || event.ctrlKey || event.metaKey || event.altKey) return
  if (event.key === 'Escape') choose(at, null)
  if (!step) return
  const all = rounds(at)
  const next = chosen === null ? (step > 0 ? 0 : all.length - 1) : all.indexOf(chosen) + step
  if (next in all) reveal(at, all[next])
  event.preventDefault()
})

document.addEventListener('pointerover', event => {
  const state = event.target.closest('[data-to]')
  const round = state?.closest('.round')
  document.querySelectorAll('.asked').forEach(element => element.classList.remove('asked'))
  round?.classList.add('asked')
  round?.querySelectorAll('.to' + state.dataset.to).forEach(element => element.classList.add('asked'))
})

for (const story of stories) {
  if (!rounds(story).length) continue
  const keys = document.createElement('p')
  keys.className = 'keys'
  keys.innerHTML = '<kbd>←</kbd> <kbd>→</kbd> or a click choose a round, <kbd>Esc</kbd> shows all; point at a state to see what led to it'
  story.querySelector('figure').after(keys)
}

const asked = location.hash.match(/^#(s\d+)\.(\d+)$/)
const story = asked && stories.find(story => story.id === asked[1])
if (story && rounds(story).includes(Number(asked[2]))) reveal(story, Number(asked[2]))
