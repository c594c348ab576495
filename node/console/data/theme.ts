/** Light or dark: as the system says, unless somebody has chosen for this browser. */
import { effect, signal } from '@preact/signals'

export const themes = { '': 'System default', light: 'Light', dark: 'Dark' } as const
export type Theme = keyof typeof themes

const key = 'starling-theme'

export const theme = signal((localStorage.getItem(key) ?? '') as Theme)

effect(() => {
  if (theme.value === '') {
    delete document.documentElement.dataset.theme
    localStorage.removeItem(key)
  } else {
    document.documentElement.dataset.theme = theme.value
    localStorage.setItem(key, theme.value)
  }
})
