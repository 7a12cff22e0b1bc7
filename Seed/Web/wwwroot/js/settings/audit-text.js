// Converts the identifiers of audit entries to display text. Unknown actions are shown unchanged.

const VERBS = new Map(Object.entries({
  acknowledge: 'Acknowledged',
  announce: 'Announced',
  complete: 'Completed',
  change: 'Changed',
  create: 'Created',
  delete: 'Deleted',
  end: 'Ended',
  expire: 'Expired',
  export: 'Exported',
  join: 'Joined',
  label: 'Labeled',
  list: 'Listed',
  pause: 'Paused',
  read: 'Read',
  remove: 'Removed',
  rename: 'Renamed',
  replace: 'Replaced',
  report: 'Reported',
  resolve: 'Resolved',
  resume: 'Resumed',
  retire: 'Retired',
  revoke: 'Revoked',
  rollback: 'Rolled back',
  scan: 'Scanned',
  search: 'Searched',
  send: 'Sent',
  set: 'Saved',
  start: 'Started',
  stop: 'Stopped',
  test: 'Tested',
  unacknowledge: 'Unacknowledged',
  update: 'Updated',
  verify: 'Verified',
}));

/** The actions whose text is not a verb followed by the resource. */
const PHRASES = new Map(Object.entries({
  'audit.purge': 'Deleted expired audit entries',
  'audit.suppress': 'Omitted further denied requests',
  'check.replace-url': 'Replaced the push URL of',
  'config.apply': 'Applied settings from files',
  'config.import': 'Imported from',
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
  const phrase = PHRASES.get(action);
  if (phrase) {
    return [phrase, target];
  }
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
