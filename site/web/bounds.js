// The fields for the bounds of a check. Bounds that came with a link suit only its text, so an edit removes them.
//
// Example: a link sets `n=4`, and the user types 2 phases. After an edit, `values` is `{ phases: '2' }` and `removed` is `{ n: '4' }`.
import { BOUNDS } from './link.js'

export class BoundsForm {
  // The bounds that an edit has removed. The user can restore them until other bounds are set.
  removed = {}
  // The names of the fields that a link has filled and the user has not changed.
  #inherited = new Set()
  #form
  #onChange

  constructor(form, onChange) {
    this.#form = form
    this.#onChange = onChange
    form.oninput = ({ target }) => {
      this.#inherited.delete(target.name)
      this.removed = {}
      onChange()
    }
  }

  // The fields that are not empty.
  get values() {
    const fields = [...new FormData(this.#form)].map(([key, value]) => [key, value.trim()])
    return Object.fromEntries(fields.filter(([, value]) => value))
  }

  // Sets the bounds of a link.
  inherit(values) {
    this.#set(values, { inherited: Object.keys(values) })
  }

  clear() {
    this.#set({}, {})
  }

  // The next edit removes them again, because it may paste another algorithm.
  restoreRemoved() {
    this.#set({ ...this.values, ...this.removed }, { inherited: Object.keys(this.removed) })
  }

  removeInherited() {
    if (this.#inherited.size === 0) return

    const fields = Object.entries(this.values)
    const chosen = fields.filter(([key]) => !this.#inherited.has(key))
    const inherited = fields.filter(([key]) => this.#inherited.has(key))
    this.#set(Object.fromEntries(chosen), { removed: Object.fromEntries(inherited) })
  }

  #set(values, { inherited = [], removed = {} }) {
    for (const key of BOUNDS) {
      const input = this.#form.elements[key]
      if (input.type === 'checkbox') input.checked = key in values
      else input.value = values[key] ?? ''
    }
    this.#inherited = new Set(inherited)
    this.removed = removed
    this.#onChange()
  }
}
