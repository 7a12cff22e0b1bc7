// Converts the identifiers of audit entries to display text. Unknown actions are shown unchanged.

const VERBS = new Map(Object.entries({
  acknowledge: 'Acknowledged',
  complete: 'Completed',
  change: 'Changed',
  create: 'Created',
  delete: 'Deleted',
  end: 'Ended',
  expire: 'Expired',
  join: 'Joined',
  label: 'Labeled',
  read: 'Read',
  remove: 'Removed',
  replace: 'Replaced',
  resolve: 'Resolved',
  retire: 'Retired',
  scan: 'Scanned',
  search: 'Searched',
  set: 'Saved',
  start: 'Started',
  stop: 'Stopped',
  test: 'Tested',
  unacknowledge: 'Unacknowledged',
  update: 'Updated',
  verify: 'Verified',
}));

/** For these resources, the audit entry's `target` is the user who owns the resource. */
const OWNED_RESOURCES = ['invitation', 'password', 'second-factor', 'session'];

/**
 * Returns, for example, "Saved route" and "critical" for the action `config.set` on `routes/critical`.
 * @param {string} action
 * @param {string} target
 * @returns {[text: string, name: string]}
 */
export function describeAction(action, target) {
  const [resource, operation] = action.split('.');
  const verb = VERBS.get(operation);
  const entry = resource === 'config' && /^(.+?)s?\/(.*)/.exec(target);
  return !verb ? [action, target]
    : entry ? [`${verb} ${entry[1].replaceAll('-', ' ')}`, entry[2]]
      : [`${verb} ${resource.replace('second-', 'second ')}${OWNED_RESOURCES.includes(resource) ? ' for' : ''}`, target];
}

/**
 * Removes the quotes and outer braces from the JSON body of a config entry. The JSON may be truncated.
 * @param {string} detail
 */
export function formatDetail(detail) {
  return !detail.startsWith('{"') ? detail
    : detail.replace(/^{|}$/g, '').replace(/"((?:[^"\\]|\\.)*)"|[:,]/g, (separator, text) => text ?? `${separator} `);
}
