// Keeps edited files in the browser's storage, the newest first. The id of a draft is the time at which its file was opened.
const KEY = 'heardof drafts 1'
const MAX_DRAFTS = 20

export function drafts() {
  try {
    return JSON.parse(localStorage.getItem(KEY)) ?? []
  } catch {
    // The storage is disabled. `saveDraft` reports that.
    return []
  }
}

// Throws if the storage is full or disabled.
export function saveDraft({ id, name }, text) {
  const others = drafts().filter(draft => draft.id !== id)
  localStorage.setItem(KEY, JSON.stringify([{ id, name, text }, ...others].slice(0, MAX_DRAFTS)))
}
