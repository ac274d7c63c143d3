// Transactions as kafkajs speaks them (the first protocol); checks.mjs loads this file. The series is that of lib/transactions.py.
import { check, ensure, equal, eventually, fresh } from '../../lib/frame.mjs'
import { join } from './groups.mjs'

const [TRANSACTIONS, RECORDS, PARTITIONS] = [10, 10, 3]
const numbers = (from, end) => Array.from({ length: end - from }, (_, i) => from + i)

export function transactional(kafka, createPartitioner) {
  // A producer that is initialized; `write` waits for the answers.
  async function writer(transactionalId, transactionTimeout = 60_000) {
    const producer = kafka.producer({ transactionalId, transactionTimeout, maxInFlightRequests: 1, idempotent: true, createPartitioner })
    await producer.connect()
    return producer
  }
  const write = (transaction, topic, values, partition = 0, key = 'k') =>
    transaction.send({ topic, messages: values.map(value => ({ key, value: String(value), partition })) })

  // What there is in all partitions: it reads only in a group, so one with a new name. `count` records, and no further one.
  async function read(topic, count, isolation) {
    const found = []
    const consumer = kafka.consumer({ groupId: fresh('reader'), maxWaitTimeInMs: 100, readUncommitted: isolation !== 'read_committed' })
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    let joined = false
    consumer.on(consumer.events.GROUP_JOIN, () => { joined = true })
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => {
        found.push([partition, message.offset, String(message.key), String(message.value)])
      },
    })
    await eventually(`${count} records`, () => joined && found.length >= count)
    await new Promise(resolve => setTimeout(resolve, 300))
    await consumer.disconnect()
    equal(found.length, count, 'records')
    return found
  }
  const has = async (topic, isolation, wanted) =>
    equal((await read(topic, wanted.length, isolation)).map(it => Number(it[3])), wanted, isolation)

  async function writeSeries(topic, name) {
    const producer = await writer(`${topic}-${name}`)
    for (let i = 0; i < TRANSACTIONS; i++) {
      const transaction = await producer.transaction()
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const values = numbers(0, RECORDS).filter(j => j % PARTITIONS === partition).map(j => `${i} ${j}`)
        await write(transaction, topic, values, partition, name)
      }
      await (i % 2 ? transaction.abort() : transaction.commit())
    }
    await producer.disconnect()
  }

  async function printAll(topic, count, isolation) {
    for (const each of await read(topic, Number(count), isolation)) console.log(each.join(' '))
  }
  return { writer, write, has, writeSeries, printAll }
}

// The producer's time is over: one of the actions has to say so.
async function isOver(...actions) {
  for (const action of actions) {
    try {
      await action()
    } catch (error) {
      ensure(['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'].includes(error.type ?? error.cause?.type), `another error: ${error}`)
      return
    }
  }
  throw new Error('no error')
}

export function register({ writer, write, has }, kafka, create, send) {
  check('transaction_commits_and_aborts', async () => {
    const topic = await create('ends')
    const producer = await writer(topic)
    for (let i = 0; i < 6; i++) {
      const transaction = await producer.transaction()
      await write(transaction, topic, numbers(i * 10, i * 10 + 10))
      await (i % 2 ? transaction.abort() : transaction.commit())
    }
    await producer.disconnect()
    await has(topic, 'read_committed', [0, 2, 4].flatMap(i => numbers(i * 10, i * 10 + 10)))
    await has(topic, 'read_uncommitted', numbers(0, 60))
  })

  check('transaction_of_an_older_producer', async () => {
    const topic = await create('older')
    const older = await (await writer(topic)).transaction()
    await write(older, topic, numbers(0, 5))
    const newer = await (await writer(topic)).transaction()
    await write(newer, topic, numbers(5, 8))
    await isOver(() => write(older, topic, [99]), () => older.commit())
    await newer.commit()
    await has(topic, 'read_committed', numbers(5, 8))
  })

  check('transaction_times_out', async () => {
    const topic = await create('late')
    const one = await (await writer(topic, 1000)).transaction()
    await write(one, topic, numbers(0, 5))
    await send(topic, [{ key: 'k', value: '5', partition: 0 }])
    await has(topic, 'read_committed', [5])
    await isOver(() => one.commit())
  })

  // Consume, transform, produce: what an aborted transaction has taken is taken again by the next member.
  check('transaction_with_offsets', async () => {
    const [from, to, group] = [await create('source'), await create('target'), fresh('transform')]
    await send(from, numbers(0, 60).map(i => ({ key: 'k', value: String(i), partition: 0 })))
    const producer = await writer(group)
    for (const [begin, end, commits] of [[0, 20, true], [20, 40, false], [20, 60, true]]) {
      const member = await join(kafka, group, from)
      await eventually('the records', () => member.found.length === 60 - begin)
      equal(member.found[0], begin, 'first record')
      const transaction = await producer.transaction()
      await write(transaction, to, member.found.slice(0, end - begin).map(it => 2 * it))
      await transaction.sendOffsets({ consumerGroupId: group, topics: [{ topic: from, partitions: [{ partition: 0, offset: String(end) }] }] })
      await (commits ? transaction.commit() : transaction.abort())
      await member.consumer.disconnect()
    }
    await producer.disconnect()
    await has(to, 'read_committed', numbers(0, 60).map(i => 2 * i))
    await has(to, 'read_uncommitted', [...numbers(0, 40), ...numbers(20, 60)].map(i => 2 * i))
  })
}
