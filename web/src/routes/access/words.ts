// ACLs and quotas in words.
import type { Acl, Quota } from '$lib/api/types'
import { byteRate, rate } from '$lib/text/numbers'

export const CLUSTER_NAME = 'kafka-cluster'

/** The operations that apply to each type of resource. */
export const OPERATIONS: Record<string, string[]> = {
  TOPIC: ['READ', 'WRITE', 'DESCRIBE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  GROUP: ['READ', 'DESCRIBE', 'DELETE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'],
  CLUSTER: ['DESCRIBE', 'ALTER', 'CREATE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'CLUSTER_ACTION', 'IDEMPOTENT_WRITE'],
}

const VERBS: Record<string, string> = {
  ALL: 'do anything with',
  WRITE: 'write to',
  DESCRIBE_CONFIGS: 'see the settings of',
  ALTER_CONFIGS: 'change the settings of',
  CLUSTER_ACTION: 'act as a broker of',
  IDEMPOTENT_WRITE: 'write idempotently to',
}

export const lowerCase = (constant: string) => constant.toLowerCase().replaceAll('_', ' ')
export const verb = (operation: string) => VERBS[operation] ?? lowerCase(operation)
export const withType = (principal: string) => (principal.includes(':') ? principal : `User:${principal}`)
/** The shortest text from which `withType` makes this principal. */
export const asTyped = (principal: string) => principal.replace(/^User:(?!.*:)/s, '')

/** Such as "may read topics that start with orders-". */
export function describeAcl(acl: Acl): string {
  const type = lowerCase(acl.resource_type)
  const resource =
    acl.resource_type === 'CLUSTER'
      ? 'the cluster'
      : acl.pattern_type === 'PREFIXED'
        ? `${type}s that start with ${acl.resource_name}`
        : acl.resource_name === '*'
          ? `any ${type}`
          : `${type} ${acl.resource_name}`
  return `${acl.permission === 'DENY' ? 'may not' : 'may'} ${verb(acl.operation)} ${resource}${acl.host === '*' ? '' : ` from ${acl.host}`}`
}

export const QUOTAS: Record<string, { label: string; unit: string; format: (value: number) => string }> = {
  producer_byte_rate: { label: 'Produce', unit: 'bytes per second and broker', format: byteRate },
  consumer_byte_rate: { label: 'Consume', unit: 'bytes per second and broker', format: byteRate },
  request_percentage: { label: 'Request time', unit: 'percent of one thread', format: value => `${value} %` },
  controller_mutation_rate: { label: 'Partition changes', unit: 'per second', format: rate },
  connection_creation_rate: { label: 'New connections', unit: 'per second', format: rate },
}

/** The same text for the same entity, whatever the order of its parts. */
export const entityKey = (entity: Quota['entity']) => JSON.stringify(entity, Object.keys(entity).sort())

export function describeEntity({ entity }: Quota): string {
  const part = ([type, name]: [string, string | null | undefined]) =>
    name === null ? `each ${type.replace('-', ' ')} by default` : `${type.replace('-', ' ')} ${name}`
  return Object.entries(entity).map(part).join(', ')
}

export function describeLimits({ values }: Quota): string {
  return Object.entries(values)
    .map(([name, value]) => (QUOTAS[name] ? `${QUOTAS[name].label} ${QUOTAS[name].format(value!)}` : `${name} ${value}`))
    .join(' · ')
}
