// Elements and texts for all views. Text enters the document as text nodes only, never as HTML.
'use strict';

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element[name] = value;
    else if (value !== undefined) element.setAttribute(name, value);
  }
  for (const child of children.flat(Infinity))
    if (child !== undefined && child !== false) element.append(child);
  return element;
}
const html = (tag, attributes, ...children) =>
  fill(document.createElement(tag), attributes, children);
const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
const div = (classes, ...children) => html('div', {class: classes}, children);
const muted = (...children) => html('span', {class: 'muted'}, children);
const badge = (tone, text) => html('span', {class: `badge ${tone}`}, text);
const bar = share => html('span', {class: 'bar', style: `width:${100 * share}%`});
const card = (title, aside, ...body) => html('section', {class: 'card'},
  div('row spread', html('h2', {}, title), muted(aside)), body);

function show(id, ...children) {
  const element = document.getElementById(id);
  element.replaceChildren();
  fill(element, {}, children);
}

// A column is [title, row => cell, class]. With more than `most` rows a button shows the others.
function table(columns, rows, most = Infinity) {
  if (rows.length === 0) return html('p', {class: 'muted'}, 'There are none.');
  const line = row =>
    html('tr', {}, columns.map(([, cell, kind]) => html('td', {class: kind}, cell(row))));
  const titles = columns.map(([title, , kind]) => html('th', {class: kind}, title));
  const whole = div('',
    html('table', {}, html('tr', {}, titles), rows.slice(0, most).map(line)),
    rows.length > most && html('button', {onclick: () => whole.replaceWith(table(columns, rows))},
      `Show all ${count(rows.length)}`));
  return whole;
}

const sum = (list, value) => list.reduce((all, one) => all + value(one), 0);
const largest = (list, value) => list.reduce((most, one) => Math.max(most, value(one)), 0);
const count = number => Number(number).toLocaleString('en-US');
const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
const range = one => `${count(one.first_txid)} – ${count(one.last_txid)}`;

function scaled(value, units) {
  const [unit, name] = units.filter(([least]) => value >= least).pop() ?? units[0];
  return Number((value / unit).toPrecision(3)) + name;
}
const short = number => scaled(number, [[1, ''], [1e3, 'k'], [1e6, 'M']]);
const size = bytes =>
  scaled(bytes, [' B', ' KiB', ' MiB', ' GiB', ' TiB'].map((name, i) => [1024 ** i, name]));
const duration = us =>
  scaled(us, [[1e3, ' ms'], [1e6, ' s'], [6e7, ' min'], [36e8, ' h'], [864e8, ' days']]);
// "2026-03-01 08:00:30.250", in UTC.
const utc = us => (new Date(us / 1000).toJSON() ?? `${us} us`).replace('T', ' ').replace('Z', '');
