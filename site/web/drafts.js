// Keeps the last edit of each algorithm in the browser's storage, the newest first.
const KEY = 'heardof drafts 1'

export function drafts() {
  try {
    return JSON.parse(localStorage.getItem(KEY)) ?? []
  } catch {
    // The storage is disabled. `saveDraft` reports that.
    return []
  }
}

// Throws if the storage is full or disabled.
export function saveDraft(name, text) {
  localStorage.setItem(KEY, JSON.stringify([{ name, text }, ...drafts().filter(draft => draft.name !== name)]))
}
