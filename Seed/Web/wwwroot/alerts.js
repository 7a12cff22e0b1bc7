// Alerts, worst first, with the actions of an operator.
import { actButton } from './actions.js';
import { askedFor, nodeLink, serviceLink } from './address.js';
import { ask } from './ask.js';
import { length, moment, now } from './clock.js';
import { make, part, signOf, write, writeAnswer } from './elements.js';
import { follow } from './feed.js';
import { act, askIncident, isPublic, showIncidents } from './incidents.js';
import { listIn } from './list.js';
import { searchBy, searched } from './search.js';
import { severities } from './states.js';

const mostOver = 10;
const ranks = Object.keys(severities);

// The alerts, built from the seed's frames.
const known = { alerts: [], silences: [], troubles: [], frame: 0 };

// When an alert began, in Unix milliseconds.
function beginOf(alert) {
  return Date.parse(alert.fired ?? alert.since);
}

// Names an alert for as long as it is the same one; pending ones have no id.
function keyOf({ id, rule, node_id: node }) {
  return id || `${rule} ${node}`;
}

// A link to the node or service that an alert is about. Of an alert that is over, it shows the node as it was when the alert began.
function subjectOf(alert) {
  const { node, node_id: id, resolved } = alert;
  return id.startsWith('service:') ? serviceLink(node) : nodeLink(node, resolved ? beginOf(alert) : undefined);
}

// The button that acts on the unit or container of an alert, or on its machine.
function actOf({ id, text, node_id: node, machine_id: machine, attributes: { unit, container } }) {
  return actButton('Actions', 'ask', text, {
    node: machine ?? node,
    target: unit ?? (container ? `container:${container}` : ''),
    alert: id,
  });
}

// The forms of an alert that nobody has acknowledged.
function formsOf({ id }) {
  const path = `alerts/${encodeURIComponent(id)}`;
  const forms = [
    ask('Acknowledge', [], { why: 'reason' }, words => act(`${path}/acknowledge`, words)),
    ask('Silence', ['30m', '2h', '12h'], { why: 'reason' }, words => act(`${path}/silence`, words)),
  ];
  return isPublic ? [...forms, askIncident('Post incident', id)] : forms;
}

// The line of an alert: what is wrong, how bad it is, and for how long.
function headOf(alert) {
  const { severity, text, rule } = alert;
  const time = make('span');
  time.dataset.since = beginOf(alert);
  return make(
    'div',
    'line',
    make('h2', '', signOf(severity, severities[severity]), text || rule),
    make('output', '', make('b', severity, severity), ' for ', time),
  );
}

// The actions that were done for an alert, with their outcomes.
function actionsOf({ actions }, tag) {
  return actions.map(({ text }) => make(tag, 'told quiet', ` ${text}`));
}

// An alert that nobody has acknowledged.
function causeOf(alert) {
  const about = make('ul', 'parts', make('li', '', subjectOf(alert), make('span', '', alert.rule)));
  const told = make('p', 'told quiet', alert.told.length ? `notified ${alert.told.join(', ')}` : 'no notifications sent');
  const forms = make('div', 'acts', ...alert.id ? [...formsOf(alert), actOf(alert)] : []);
  const whole = make('article', 'cause', headOf(alert), make('div', 'body', about, told, ...actionsOf(alert, 'p'), forms));
  whole.dataset.id = alert.id;
  return whole;
}

// A list of lines with their number; contentOf gives texts, links and forms of an item.
function notesIn(id, contentOf) {
  const show = listIn(part(id), keyOf, item => make('li', '', ...contentOf(item)));
  return items => {
    write(part(`${id}-count`), `${items.length || 'none'}`);
    show(items);
  };
}

// An operator's name and reason.
function wordOf({ who, why }) {
  return make('span', 'quiet', `${who}${why && `: ${why}`}`);
}

// Whether an alert is muted: silenced, in maintenance, or a consequence of another one.
function isMuted({ acknowledged, silenced_until: until, maintenance, cause }) {
  return !acknowledged && Boolean(until || maintenance || cause);
}

// Why an alert is muted.
function reasonOf({ silence, silenced_until: until, maintenance, cause }) {
  if (until) {
    return `silenced until ${moment(Date.parse(until))}${silence ? ` (ID ${silence})` : ''}`;
  }
  return maintenance ? 'maintenance' : `inhibited by ${cause}`;
}

// The subject of a silence: all its parts must match.
function aboutOf({ alert, rule, node, labels }) {
  const text = known.alerts.find(({ id }) => id === alert)?.text ?? alert;
  const parts = [text, rule && `rule ${rule}`, node && `node ${node}`, ...Object.entries(labels).map(([key, value]) => `${key}=${value}`)];
  return parts.filter(Boolean).join(', ');
}

const showCauses = listIn(part('causes'), keyOf, causeOf);
const showAcknowledged = notesIn('acknowledged', alert => [
  subjectOf(alert),
  ` ${alert.text} `,
  wordOf(alert.acknowledged),
  ...actionsOf(alert, 'span'),
  ask('Unacknowledge', [], {}, () => act(`alerts/${encodeURIComponent(alert.id)}/unacknowledge`, {})),
]);
const showMuted = notesIn('muted', alert => [subjectOf(alert), ` ${alert.text} `, make('span', 'quiet', reasonOf(alert))]);
const showSilences = notesIn('silenced', silence => [
  `${silence.about} until ${moment(Date.parse(silence.until))} `,
  wordOf(silence),
  ask('Expire', [], {}, () => act(`silences/${encodeURIComponent(silence.id)}/end`, {})),
]);
const showOver = notesIn('over', alert => [
  `${moment(Date.parse(alert.resolved))} `,
  subjectOf(alert),
  ` ${alert.text}`,
  ...actionsOf(alert, 'span'),
]);

// The first sentence. loud: alerts that nobody is on; open: all that are not over.
function answer(loud, open, isLinked) {
  const worst = loud[0]?.severity;
  let text = 'No active alerts';
  if (loud.length) {
    text = loud.length > 1 ? `${loud.length} unacknowledged alerts` : '1 unacknowledged alert';
  } else if (part('filter').value.trim()) {
    text = 'No firing alerts match the filter';
  } else if (open.length) {
    text = 'All alerts are acknowledged or silenced';
  } else if (isLinked) {
    text = 'The linked alert or alert group is resolved';
  }
  writeAnswer(part('answer'), worst ?? 'up', worst ? severities[worst] : '●', text);
}

// Shows the alerts and silences that fit the link and the filter.
function draw() {
  const fits = searched();
  const linked = askedFor(known.alerts);
  const alerts = linked.filter(({ id, node, rule, text, severity, labels }) =>
    fits(id, node, rule, text, severity, ...Object.entries(labels).map(label => label.join('='))));
  const open = alerts
    .filter(({ state }) => state === 'firing' || state === 'unknown')
    .sort((one, other) => ranks.indexOf(one.severity) - ranks.indexOf(other.severity) || beginOf(other) - beginOf(one));
  const loud = open.filter(alert => !alert.acknowledged && !isMuted(alert));
  const silences = known.silences.toReversed().map(silence => ({ ...silence, about: aboutOf(silence) }));
  const over = alerts.filter(({ state }) => state === 'resolved').sort((one, other) => other.resolved.localeCompare(one.resolved));
  answer(loud, open, linked !== known.alerts);
  showCauses(loud);
  showAcknowledged(open.filter(alert => alert.acknowledged));
  showMuted(open.filter(isMuted));
  showSilences(silences.filter(({ about, id, who, why }) => fits(about, id, who, why)));
  showOver(over.slice(0, mostOver));
}

// Takes the parts that changed.
function take(news) {
  if (news.error || news.troubles) {
    write(part('more'), news.error ?? news.troubles.join('; '));
  }
  Object.assign(known, news);
  if (news.alerts || news.silences) {
    draw();
  }
  for (const time of document.querySelectorAll('[data-since]')) {
    write(time, length(now() - time.dataset.since));
  }
}

searchBy(draw);
await showIncidents();
follow(begins => `alerts ${begins ? 0 : known.frame}`, take);
