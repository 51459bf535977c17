// `varve serve`: asks tools/history/history_commands.cc, and shows the answers. All that a view shows
// follows from the address, such as #view=records&section=applications&at=1200.

const kPageRows = 50;
const kStoryRows = 500;

const asked = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const queryOf = values => new URLSearchParams(Object.entries(values)
  .flatMap(([name, value]) => [value].flat().filter(Boolean).map(one => [name, one])));
// The chosen moment stays from view to view.
const address = values => `#${queryOf({at: asked().at, ...values})}`;
const link = (values, ...children) => html('a', {href: address(values)}, children);
const keyLink = key => link({view: 'explain', key}, html('code', {style: 'white-space:pre'}, key));
const titleOf = name => name[0].toUpperCase() + name.slice(1).replaceAll('_', ' ');
const errorBanner = error => div('card banner warn', error.message);

// Each answer is JSON Lines.
async function ask(page, values = {}) {
  const response = await fetch(`${page}?${queryOf(values)}`);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text.split('\n').filter(Boolean).map(line => JSON.parse(line));
}

// An input is [name, label, example].
function form(...inputs) {
  const onsubmit = event => {
    event.preventDefault();
    location.hash =
      address({...asked(), skip: 0, ...Object.fromEntries(new FormData(event.target))});
  };
  return html('form', {class: 'row', onsubmit},
    inputs.map(([name, label, placeholder]) => html('label', {}, label,
      html('input', {name, placeholder, value: asked()[name], spellcheck: 'false'}))),
    html('button', {}, 'Show'));
}
const kMomentInput = ['at', 'As of', 'txid or time'];
const pageLink = (values, text) => ['\u2003', link({...asked(), ...values}, text)];

async function recordsView({section, where, at, skip}, known = {}) {
  const first = Number(skip ?? 0);
  const [page] = await ask('records', {section, where, at, skip, rows: kPageRows});
  const end = first + page.records.length;
  const keyColumn = known.key ? [['Key', one => keyLink(known.key(one))]] : [];
  return card(`${titleOf(section)} after txid ${count(page.txid)}`, [
    end > first && `${count(first + 1)} – ${count(end)} of ${count(page.matches)}`,
    first > 0 && pageLink({skip: Math.max(0, first - kPageRows)}, '‹ Previous'),
    end < page.matches && pageLink({skip: end}, 'Next ›'),
  ], table([...keyColumn, ...known.columns ?? anyColumns(page.records)], page.records));
}

// The application or attempt that a transaction begins with, or else its first fields.
function gistOf(transaction, isRm) {
  const [name, record] = Object.entries(transaction.operations?.[0] ?? {})[0] ?? [];
  const known = kRmSections[`${/(Application|Attempt)$/.exec(name)?.[0].toLowerCase()}s`];
  if (isRm && known && record)
    return [keyLink(known.key(record)), (record.state ?? 'none') !== 'none' && stateBadge(record)];
  return html('code', {}, leaves(record ?? transaction)
    .map(([path, value]) => `${path.split('.').pop()}=${valueText(value, path)}`)
    .join(' ').slice(0, 200));
}

// Without a txid or a filter it shows the end of the log.
async function logView({from, where}, report, isRm) {
  const oldest = report.epochs[0]?.first_txid ?? 1;
  const pageBefore = txid => Math.max(oldest, txid - kPageRows);
  from ??= where ? oldest : pageBefore(report.epochs.at(-1)?.last_txid + 1);
  const found = await ask('log', {from, where, rows: kPageRows + 1});
  const body = one => html('details', {},
    html('summary', {},
      html('span', {}, one.kind === 'data' ? one.operations : badge('busy', one.kind),
        one.repeat && badge('plain', 'repeat')),
      gistOf(one.transaction, isRm)),
    html('pre', {}, JSON.stringify(one.transaction, null, 2)));
  return card('Log', [
    !where && found[0]?.txid > oldest && pageLink({from: pageBefore(found[0].txid)}, '‹ Older'),
    found.length > kPageRows && pageLink({from: found.at(-1).txid}, 'Newer ›'),
  ], table([
    ['Txid', one => count(one.txid), 'number'],
    ['Epoch', one => one.epoch, 'number'],
    ['Written', one => one.time.replace('T', ' ').slice(0, 23)],
    ['Transaction', body, 'rest'],
  ], found.slice(0, kPageRows)));
}

function changeItem(one) {
  const tone = {created: 'good', changed: 'busy', removed: 'bad', present: 'plain'}[one.change];
  const difference = ({field, from, to}) => [field, [
    from !== undefined && [html('del', {}, folded(valueText(from, field))), ' → '],
    to === undefined ? 'not set' : html('ins', {}, folded(valueText(to, field)))]];
  const cause = one.time === undefined ? ['the oldest state that is kept']
    : [one.time.replace('T', ' ').slice(0, 23), `epoch ${one.epoch}`, one.writer, one.operations];
  return html('li', {class: tone},
    div('row', badge(tone, one.change), keyLink(one.key)),
    div('muted', link({view: 'log', from: one.txid}, `txid ${count(one.txid)}`),
      cause.filter(Boolean).map(text => ` · ${text}`)),
    one.change === 'changed' ? fieldList(one.fields.map(difference))
      : one.record !== undefined &&
        html('details', {}, html('summary', {class: 'muted'}, 'fields'), recordFields(one.record)));
}

// The story of an application includes the attempts that it has at that moment.
async function attemptsOf(key, at) {
  const id = /^application_(\d+)_0*(\d+)$/.exec(key);
  if (!id) return [];
  const where = `clusterTimestamp = ${id[1]} and applicationId = ${id[2]}`;
  const [page] = await ask('records', {section: 'attempts', where, at, rows: kPageRows});
  return page.records.map(kRmSections.attempts.key);
}

async function explainView({key, at}, isRm) {
  if (!key) return muted('Type a key to see the transactions that made its record what it is.');
  const keys = [key, ...isRm ? await attemptsOf(key, at) : []];
  const changes = await ask('explain', {key: keys, at, rows: kStoryRows});
  const isCut = changes.length === kStoryRows;
  const record = changes.filter(one => one.key === key).pop()?.record;
  return div('pair uneven',
    card('Record', isRm && record?.state && stateBadge(record),
      record === undefined ? !isCut && muted('It does not exist at this moment.')
        : recordFields(record)),
    card('How it came to be', [isCut && 'the last ', counted(changes.length, 'change')],
      html('ol', {class: 'story'}, changes.map(changeItem))));
}

// Returns the form of the view, and a promise of the rest.
function viewOf(values, report) {
  const isRm = report.schema === 'resource-manager';
  const known = isRm ? kRmSections[values.section] : undefined;
  switch (values.view) {
    case 'records':
      return [form(['where', 'Where', known?.example ?? 'field = value'], kMomentInput),
              recordsView(values, known)];
    case 'log':
      return [form(['where', 'Where', 'epoch = 2 and user = anna'],
                   ['from', 'From', 'txid or time']), logView(values, report, isRm)];
    case 'explain':
      return [form(['key', 'Key', isRm ? 'application_1700000000000_0007' : 'section/key'],
                   kMomentInput), explainView(values, isRm)];
    default:
      return [undefined, Promise.resolve(overview(report))];
  }
}

async function navigate(report, sections) {
  const hash = location.hash;
  const values = asked();
  const tab = (title, view, section) => html('a', {
    href: address({view, section}),
    'aria-current': view === values.view && section === values.section ? 'page' : undefined,
  }, title);
  show('tabs', tab('Overview'), tab('Log', 'log'),
    sections.map(name => tab(titleOf(name), 'records', name)),
    sections.length > 0 && tab('Explain', 'explain'));
  const main = document.getElementById('view');
  main.setAttribute('aria-busy', true);
  const [inputs, coming] = viewOf(values, report);
  const content = await coming.catch(errorBanner);
  if (hash !== location.hash) return;  // the user has gone on meanwhile
  show('view', inputs, content);
  main.setAttribute('aria-busy', false);
}

async function startBrowser() {
  try {
    show('view', muted('Reading the journal…'));
    const [report, sections] = await ask('report');
    showHeading(report);
    window.onhashchange = () => navigate(report, sections);
    await navigate(report, sections);
  } catch (error) {
    show('view', errorBanner(error));
  }
}
