// The picture in the README, of `headwater demo`.
import { fileURLToPath } from 'node:url'
import { check, open, page, panel, records, see } from './browser.mjs'

check('docs/console.png is written', async () => {
  await open(`/topics/flights?${new URLSearchParams({ filter: 'value.dep_delay > 30' })}`)
  await records.nth(3).click()
  await see(panel, 'Passed by')
  await page.getByRole('slider', { name: 'Timeline' }).waitFor()
  // The demo has waiting dead letters, which are a warning.
  await see(page.getByRole('navigation', { name: 'Main' }), /Healthy|Warning/)
  await page.screenshot({ path: fileURLToPath(new URL('../../../../docs/console.png', import.meta.url)) })
})
