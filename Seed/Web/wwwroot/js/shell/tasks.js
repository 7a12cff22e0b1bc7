/** Common tasks, which the help and search dialogs link to. */
export const TASKS = [
  { name: 'Add a node', href: './', hint: 'On Nodes, select Add node.' },
  { name: 'Monitor a website or cron job', href: 'checks', hint: 'On Checks, select Add check.' },
  { name: 'Start maintenance', href: './', hint: 'On Nodes, mark the nodes and select Start maintenance.' },
  { name: 'Acknowledge or mute an alert', href: 'alerts', hint: 'On Alerts, select Acknowledge or Mute.' },
  { name: 'See what is muted', href: 'alerts?state=silenced#muted', hint: 'On Alerts, select What is muted.' },
  { name: 'Set up a wall screen', href: 'boards', hint: 'On Boards, select Wall screen.' },
];
