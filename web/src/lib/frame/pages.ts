import ArrowRightLeft from '@lucide/svelte/icons/arrow-right-left'
import Braces from '@lucide/svelte/icons/braces'
import Gauge from '@lucide/svelte/icons/gauge'
import Laptop from '@lucide/svelte/icons/laptop'
import MailWarning from '@lucide/svelte/icons/mail-warning'
import Plug from '@lucide/svelte/icons/plug'
import Rows3 from '@lucide/svelte/icons/rows-3'
import ScrollText from '@lucide/svelte/icons/scroll-text'
import Server from '@lucide/svelte/icons/server'
import Shield from '@lucide/svelte/icons/shield'
import SquareTerminal from '@lucide/svelte/icons/square-terminal'
import Table2 from '@lucide/svelte/icons/table-2'
import Users from '@lucide/svelte/icons/users'
import Workflow from '@lucide/svelte/icons/workflow'
import { base } from '$app/paths'

const ENTRIES = [
  { label: 'Overview', address: '/', key: 'o', icon: Gauge },
  { label: 'Pipeline', address: '/pipeline', key: 'p', icon: Workflow },
  { label: 'Topics', address: '/topics', key: 't', icon: Rows3 },
  { label: 'Groups', address: '/groups', key: 'g', icon: Users },
  { label: 'Dead letters', address: '/dead-letters', key: 'd', icon: MailWarning },
  { label: 'Sources and views', address: '/views', key: 'v', icon: Table2 },
  { label: 'SQL', address: '/queries', key: 'q', icon: SquareTerminal },
  { label: 'Schemas', address: '/schemas', key: 's', icon: Braces },
  { label: 'Connectors', address: '/connectors', key: 'c', icon: Plug },
  { label: 'Transactions', address: '/transactions', key: 'x', icon: ArrowRightLeft },
  { label: 'Clients', address: '/clients', key: 'i', icon: Laptop },
  { label: 'Brokers', address: '/brokers', key: 'b', icon: Server },
  { label: 'Access', address: '/access', key: 'a', icon: Shield },
  { label: 'Audit log', address: '/audit', key: 'u', icon: ScrollText },
]

/** The pages of the sidebar. `g` and then `key` opens one. */
export const PAGES = ENTRIES.map(page => ({ ...page, address: base + page.address }))
