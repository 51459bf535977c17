// How records look: those of any schema, and those of the resource manager.

const isStruct = value => value !== null && typeof value === 'object' && !Array.isArray(value);

// A field such as submitTime is shown as a time when its value is a likely one, in milliseconds.
function valueText(value, field = '') {
  if (/(Time|Date)$/.test(field) && value > 1e12 && value < 1e13)
    return utc(value * 1000).replace('.000', '');
  return typeof value === 'string' ? value : JSON.stringify(value);
}

// A long text opens with a click.
function folded(text) {
  if (text === undefined || text.length <= 120) return text;
  const start = html('span', {}, text.slice(0, 60), '… ', html('a', {
    href: '#', onclick: event => { event.preventDefault(); start.replaceWith(text); }}, 'more'));
  return start;
}

const leaves = (value, path = '') => !isStruct(value) ? [[path, value]]
  : Object.entries(value).flatMap(([name, one]) => leaves(one, path ? `${path}.${name}` : name));
const fieldList = pairs => html('dl', {class: 'fields'},
  pairs.map(([name, value]) => [html('dt', {}, name), html('dd', {}, value)]));
const recordFields = record => fieldList(leaves(record)
  .filter(([, value]) => value !== 0 && value !== false)
  .map(([path, value]) => [path, folded(valueText(value, path))]));

function anyColumns(records) {
  if (!records.every(isStruct)) return [['Record', one => folded(valueText(one)), 'text']];
  return [...new Set(records.flatMap(Object.keys))]
    .map(name => [name, one => folded(valueText(one[name], name)), 'text']);
}

const padded = (number, digits) => String(number).padStart(digits, '0');
const timeCell = ms => ms > 0 && utc(ms * 1000).slice(0, 19);
const stateBadge = ({state}) =>
  badge({finished: 'good', failed: 'bad', killed: 'warn'}[state] ?? 'busy',
    state === 'none' ? 'not ended' : state);

// The keys are those of tools/history/rm_records.h.
const kRmSections = {
  applications: {
    key: one => `application_${one.clusterTimestamp}_${padded(one.id, 4)}`,
    example: 'state = failed and user = anna',
    columns: [
      ['Name', one => one.context?.name, 'text'],
      ['User', one => one.user, 'text'],
      ['Queue', one => one.context?.queue, 'text'],
      ['State', stateBadge],
      ['Submitted', one => timeCell(one.submitTime)],
      ['Finished', one => timeCell(one.finishTime)]],
  },
  attempts: {
    key: one => `appattempt_${one.clusterTimestamp}_${padded(one.applicationId, 4)}_` +
      padded(one.number, 6),
    example: 'number > 1 and diagnostics ~ memory',
    columns: [
      ['State', stateBadge],
      ['Host', one => one.masterContainer?.host, 'text'],
      ['Started', one => timeCell(one.startTime)],
      ['Finished', one => timeCell(one.finishTime)],
      ['Diagnostics', one => folded(one.diagnostics), 'text']],
  },
  delegation_tokens: {key: one => `delegation_tokens/${one.sequenceNumber}`},
  delegation_keys: {key: one => `delegation_keys/${one.id}`},
  reservations: {key: one => `reservations/${one.plan ?? ''}/${one.clusterTimestamp}/${one.id}`},
  meta: {key: () => 'meta'},
};
