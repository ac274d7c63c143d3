// The browser that all checks share, and their vocabulary.
import { deepStrictEqual, ok } from 'node:assert'
import { execSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

const require = createRequire(`${process.env.WALK_PACKAGES}/`)
const AXE = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')
const WAIT_MS = Number(process.env.WAIT_MS ?? 45_000)
const VIEWPORT = { width: 1440, height: 900 }
const { CONSOLE_URL, SHOTS } = process.env

export const onHeadwater = process.env.KIND === 'headwater'
export const MARKUP = '<img src=x onerror="window.attacked=1"><script>window.attacked=1</script>'

const executablePath = execSync('command -v chromium').toString().trim()
const browser = await require('playwright-core').chromium.launch({ executablePath, args: ['--no-proxy-server', '--disable-gpu'] })
// A secured node has a CA of its own.
export const context = await browser.newContext({
  baseURL: CONSOLE_URL,
  viewport: VIEWPORT,
  timezoneId: 'UTC',
  reducedMotion: 'reduce',
  ignoreHTTPSErrors: true,
  permissions: ['clipboard-read', 'clipboard-write'],
})
context.setDefaultTimeout(WAIT_MS)
export const page = await context.newPage()
export const stopBrowser = () => browser.close()

/** What no page may do, whichever check is running. */
let faults = []
const OWN_HOSTS = ['127.0.0.1', new URL(CONSOLE_URL).hostname, process.env.ISSUER && new URL(process.env.ISSUER).hostname]
page.on('pageerror', error => faults.push(`uncaught ${error.message}`))
page.on('console', message => /Content Security Policy/.test(message.text()) && faults.push(message.text()))
page.on('request', request => OWN_HOSTS.includes(new URL(request.url()).hostname) || faults.push(`request to ${request.url()}`))

/** The answer to the next question about typed work. Any other question is a fault, unless a check opens another address. */
let answer
page.on('dialog', question => {
  const expected = answer
  answer = undefined
  if (expected) return (expected.discards ? question.accept() : question.dismiss()).then(expected.done)
  if (question.type() !== 'beforeunload') faults.push(`asks "${question.message()}"`)
  return question.accept()
})

/** Does something that must ask before it drops typed work, and answers. */
export async function asks(action, discards) {
  let isAnswered = false
  answer = { discards, done: () => (isAnswered = true) }
  await action()
  await eventually(() => ok(isAnswered, 'does not ask before it drops typed work'))
}

export const checks = []
export const check = (name, run) => checks.push({ name, run })

/** Why the check failed, or undefined. */
export async function runCheck(name, run) {
  faults = []
  answer = undefined
  try {
    await run()
    ok(!(await page.evaluate('window.attacked')), 'text ran as markup')
    ok(!faults.length, faults.join('; '))
  } catch (error) {
    if (SHOTS) await page.screenshot({ path: `${SHOTS}/failed-${name.replace(/\W+/g, '-').slice(0, 40)}.png` })
    const place = /walk\/(?!browser|main)(\w+\.mjs:\d+)/.exec(error.stack)?.[1] ?? ''
    return [place, error.message, ...faults].join(' ').replace(/\s+/g, ' ').slice(0, 700)
  } finally {
    await context.setOffline(false)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    await page.setViewportSize(VIEWPORT)
  }
}

export const fresh = word => `${word}-${randomBytes(3).toString('hex')}`
export const open = address => page.goto(address)
const named = (role, name, within = page) => within.getByRole(role, { name, exact: typeof name === 'string' })
export const button = (name, within) => named('button', name, within)
export const link = (name, within) => named('link', name, within)
export const click = (name, within) => button(name, within).click()
export const pick = name => named('radio', name).check()
export const field = name =>
  page.getByLabel(name, { exact: true }).and(page.locator('input:not([type=radio]), select, textarea, [contenteditable]')).or(named('combobox', name))
export const press = key => page.keyboard.press(key)
export const main = page.getByRole('main')
export const dialog = page.locator('dialog[open]')
export const panel = page.getByRole('complementary', { name: 'Record' })
export const records = page.locator('[data-record]')
export const footer = page.locator('main > .foot')
export const row = text => page.getByRole('row').filter({ hasText: text })
export const clipboard = () => page.evaluate(() => navigator.clipboard.readText())

export async function choose(menu, item) {
  await click(menu)
  await page.locator('[role^=menuitem]', { hasText: item }).click()
}

/** The entries of a menu that can be chosen. */
export async function offered(menu) {
  await click(menu)
  const labels = await page.locator('[role=menuitem][aria-disabled=false]:visible').allInnerTexts()
  await page.keyboard.press('Escape')
  return labels.map(label => label.trim().replace('…', ''))
}

/** Types the name into a confirmation and confirms. */
export async function confirm(name, verb) {
  ok(await button(verb, dialog).isDisabled(), 'confirms without the name')
  await dialog.getByRole('textbox').fill(name)
  await click(verb, dialog)
  await dialog.waitFor({ state: 'detached' })
}

export async function eventually(attempt) {
  for (const end = Date.now() + WAIT_MS; ; await page.waitForTimeout(50)) {
    try {
      return await attempt()
    } catch (error) {
      if (Date.now() > end) throw error
    }
  }
}

export const becomes = (read, expected) => eventually(async () => deepStrictEqual(await read(), expected))

/** Waits until the visible text of `within` has each of the texts or patterns. */
export function see(within, ...wanted) {
  return eventually(async () => {
    const text = (await within.allInnerTexts()).join(' ').replace(/\s+/g, ' ')
    for (const one of wanted)
      ok(typeof one === 'string' ? text.includes(one) : one.test(text), `no ${one} in "${text.slice(0, 400)}"`)
  })
}

/** Prepares or verifies something through the console's API. */
export async function api(method, path, data) {
  const response = await context.request.fetch(`/api${path}`, { method, data })
  const text = await response.text()
  ok(response.ok(), `${method} ${path}: ${text}`)
  return text && JSON.parse(text)
}

/** Runs SQL through the console's API. */
export async function sql(statements) {
  const text = await (await context.request.post('/api/sql/script', { data: { sql: statements } })).text()
  ok(text.includes('"done"'), text)
}

/** Whether all the text of an element can be seen. */
export const isWhole = element =>
  element.evaluate(it => it.scrollWidth <= it.clientWidth && it.getBoundingClientRect().right <= innerWidth)

async function audit(name) {
  if (!(await page.evaluate('!!window.axe'))) await page.evaluate(AXE)
  const violations = await page.evaluate(async () => {
    const { violations } = await window.axe.run({ resultTypes: ['violations'] })
    return violations
      .filter(({ impact }) => ['serious', 'critical'].includes(impact))
      .map(({ id, nodes }) => `${id} at ${nodes[0].html.slice(0, 160)}`)
  })
  faults.push(...violations.map(violation => `axe on ${name}: ${violation}`))
  if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth))
    faults.push(`${name} is wider than the window`)
}

/** Checks the page as it is with axe-core. With SHOTS it saves pictures in both themes and at 420 px. */
export async function inspect(name) {
  await page.locator('.skeleton').first().waitFor({ state: 'detached' })
  await audit(name)
  if (!SHOTS) return
  await page.screenshot({ path: `${SHOTS}/${name}-light.png` })
  for (const [variant, colorScheme, viewport] of [
    ['dark', 'dark', VIEWPORT],
    ['narrow', 'light', { width: 420, height: 900 }],
  ]) {
    await page.emulateMedia({ colorScheme })
    await page.setViewportSize(viewport)
    // Charts and graphs follow the window's size one frame later.
    await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done))))
    await page.screenshot({ path: `${SHOTS}/${name}-${variant}.png` })
  }
  await page.setViewportSize(VIEWPORT)
}
