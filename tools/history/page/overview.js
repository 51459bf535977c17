// The report: what tools/history/journal_report.cc has found.

function showHeading(report) {
  document.title = `${report.place} – Varve`;
  show('heading',
    div('', html('h1', {}, report.place),
      muted(`${report.schema || 'no schema'} · namespace ${report.namespace}`)),
    muted(`Varve ${report.version} · read at ${utc(report.made_us).slice(0, 19)} · times in UTC`));
}

// The findings are the lines of `varve log verify --json`, and the damage of the images.
function verdict(report) {
  const findings = [
    ...report.findings.filter(one => one.finding),
    ...report.images.filter(one => one.damage).map(one => ({finding: 'damage', text: one.damage}))];
  const [tone, title, words] = findings.some(one => one.finding === 'damage')
    ? ['bad', '✖ Corrupt', 'The figures below count only what can be read.']
    : !report.verified
    ? ['warn', '▲ Not all is verified', '"varve log verify" tells what could not be checked.']
    : ['good', '✔ No corruption', `${counted(report.segments.length, 'segment')} and ` +
        `${counted(report.images.length, 'image')} were read and checked.`];
  const line = one => html('p', {}, html('code', {}, `${one.finding}: `, one.file,
    one.offset !== undefined && ` at offset ${one.offset}`,
    one.txid !== undefined && `, txid ${one.txid}`, one.file && ': ', one.text));
  return div(`card banner ${tone}`, html('p', {}, html('b', {}, title), words), findings.map(line),
    report.recoveries?.map(text => html('p', {}, `${text}: "varve log stat" shows what it did.`)));
}

function facts(report) {
  const {epochs, segments} = report;
  const images = report.images.filter(image => !image.damage);
  const fact = (name, value, detail) =>
    div('', div('muted', name), html('b', {}, value), div('muted', detail));
  const peak = largest(report.rates, one => one.transactions) * 1e6 / report.interval_us;
  const pause = largest(withPauses(epochs), epoch => epoch.pause ?? 0);
  return div('card facts',
    fact('Transactions', count(sum(epochs, epoch => epoch.transactions)),
      `txids ${range({...epochs[0], last_txid: epochs.at(-1).last_txid})}`),
    fact('Time', duration(epochs.at(-1).last_us - epochs[0].first_us),
      `from ${utc(epochs[0].first_us).slice(0, 16)}`),
    fact('Highest rate', `${short(peak)}/s`, `over ${duration(report.interval_us)}`),
    fact('Failovers and restarts', count(epochs.length - 1),
      pause > 0 && `longest pause ${duration(pause)}`),
    fact('Log', size(sum(segments, one => one.bytes)), `in ${counted(segments.length, 'segment')}`),
    fact('Newest image', images.length > 0 ? size(images.at(-1).bytes) : 'none',
      images.length > 0 && `of txid ${count(images.at(-1).txid)}`));
}

const newestFirst = (title, columns, rows) =>
  card(title, 'newest first', table(columns, [...rows].reverse(), 8));

function epochsCard(report) {
  const colourOf = writerColours(report);
  const dot = epoch => html('span', {class: 'dot', style: `background:${colourOf(epoch)}`});
  return newestFirst('Epochs', [
    ['Epoch', one => one.epoch],
    ['Writer', one => html('span', {title: `on ${one.host}`}, dot(one), writerOf(one)), 'text'],
    ['Began', one => utc(one.first_us)],
    ['Pause before', one => one.pause === undefined ? '' : duration(one.pause), 'number'],
    ['Wrote for', one => duration(one.last_us - one.first_us), 'number'],
    ['Txids', range, 'number'],
    ['Transactions', one => count(one.transactions), 'number'],
    ['Size', one => size(one.bytes), 'number'],
  ], withPauses(report.epochs));
}

function sharesCard(title, column, rows) {
  const most = largest(rows, one => one.transactions);
  return card(title, '', table([
    column,
    ['', one => bar(one.transactions / most), 'rest'],
    ['Number', one => count(one.transactions), 'number'],
    ['Size', one => size(one.bytes), 'number'],
  ], rows, 12));
}

const imagesCard = report => newestFirst('Images', [
  ['Txid', one => count(one.txid)],
  ['Records', one => Object.entries(one.sections ?? {}).filter(([, records]) => records > 0)
    .map(([name, records]) => `${count(records)}\u00a0${name}`).join(', '), 'text'],
  ['Size', one => one.bytes && size(one.bytes), 'number'],
  ['', one => one.damage ? badge('bad', 'corrupt')
    : one.us ? badge('good', 'good') : badge('warn', 'not on this log'), 'number'],
], report.images);

const segmentsCard = report => newestFirst('Segments', [
  ['Txids', range],
  ['Began', one => utc(one.first_us).slice(0, 19)],
  ['Transactions', one => count(one.transactions), 'number'],
  ['Frames', one => count(one.frames), 'number'],
  ['Size', one => size(one.bytes), 'number'],
], report.segments);

const eventsCard = report => newestFirst('Events', [
  ['Txid', one => count(one.txid)],
  ['Time', one => utc(one.us)],
  ['Kind', one => badge(one.tone, one.name)],
  ['', one => one.text, 'text rest'],
], report.events);

function overview(report) {
  if (report.epochs.length === 0) return [verdict(report), imagesCard(report)];
  const operations = [...report.operations].sort((a, b) => b.transactions - a.transactions);
  return [
    verdict(report), facts(report), timeline(report), epochsCard(report),
    div('pair',
      sharesCard('Operations', ['Name', one => one.name || 'without a name'], operations),
      div('stack',
        sharesCard('Sizes of transactions', ['Up to', one => size(one.bytes_max)], report.sizes),
        imagesCard(report))),
    segmentsCard(report),
    report.events.length > 0 && eventsCard(report)];
}

function startReport(report) {
  showHeading(report);
  show('view', overview(report));
}
