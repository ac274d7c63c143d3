// Runs the manual's application, and prints each state that its page shows in Chromium: page.mjs FILE. See ../subscriptions.py.
import { execSync } from 'node:child_process'
import { createRequire } from 'node:module'

await import(process.argv[2])
const { chromium } = createRequire(`${process.env.WALK_PACKAGES}/`)('playwright-core')
const executablePath = execSync('command -v chromium').toString().trim()
const browser = await chromium.launch({ executablePath, args: ['--no-proxy-server', '--disable-gpu'], timeout: 0 })
browser.on('disconnected', () => process.exit(1))

const page = await browser.newPage()
await page.exposeFunction('show', text => console.log(text.replaceAll('\n', '|')))
await page.addInitScript(() => {
  const show = ([{ target }]) => target.id === 'list' && target.parentNode && window.show(target.textContent)
  new MutationObserver(show).observe(document, { childList: true, subtree: true })
})
await page.goto(`http://localhost:${process.env.PORT}`, { timeout: 0 })
