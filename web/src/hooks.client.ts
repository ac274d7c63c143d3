import { base } from '$app/paths'

/** The server also sends the page for addresses without the base path, but the router knows only those with it. */
export function init() {
  if (!`${location.pathname}/`.startsWith(`${base}/`)) history.replaceState(null, '', base + location.pathname + location.search)
}
