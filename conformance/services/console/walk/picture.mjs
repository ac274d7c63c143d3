// The picture in the README, of `headwater demo`.
import { fileURLToPath } from 'node:url'
import { api, becomes, check, open, page, panel, records, see } from './browser.mjs'

check('docs/console.png is written', async () => {
  await open(`/topics/flights?${new URLSearchParams({ filter: 'value.dep_delay > 30' })}`)
  await records.nth(3).click()
  await see(panel, 'Passed by')
  await page.getByRole('slider', { name: 'Timeline' }).waitFor()
  // The demo's only intended problem is its waiting dead letters.
  const problems = async () => (await api('GET', '/overview')).problems.map(({ link, title }) => (link.type === 'dead_letters' ? link.name : title))
  await becomes(problems, ['cancellations-dlt'])
  await see(page.getByRole('navigation', { name: 'Main' }), 'Warning')
  await page.screenshot({ path: fileURLToPath(new URL('../../../../docs/console.png', import.meta.url)) })
})
