// The directories of the build and the tests.
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))
export const BUILD = join(ROOT, 'target/site-build')
export const SITE = join(ROOT, 'target/site')
