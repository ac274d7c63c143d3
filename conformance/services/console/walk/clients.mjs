// The page of clients, while the producer `checkout` pushes its metrics.
import { check, click, dialog, inspect, link, open, row, see } from './browser.mjs'

check('a client is listed with its software, and opens its metrics', async () => {
  await open('/clients')
  await see(row('checkout'), 'confluent-kafka-python', 'ANONYMOUS', '127.0.0.1')
  await inspect('clients')
  await link('checkout').click()
  await see(dialog, 'pushes to broker', 'producer_connection_creation_total')
  await inspect('client')
  await click('Close')
  await dialog.waitFor({ state: 'detached' })
})
