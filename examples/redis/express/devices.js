// This file adds a limit of two sessions and the page /devices to server.js. Run it in place of that file.
import { promisify } from 'node:util';
import express from 'express';
import { client, routes } from './server.js';

const keyOf = (req) => `sess:${req.sessionID}`;
const escape = (text) => text.replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);
routes.post('/login', express.urlencoded(), async (req, res, next) => {
  await promisify(req.session.regenerate).call(req.session);
  await promisify(req.session.save).call(req.session);
  await client.sendCommand(['SESSION.LOGIN', keyOf(req), req.body.user, 'LABEL', req.get('User-Agent')?.slice(0, 128) ?? '', 'LIMIT', '2']);
  Object.assign(req.session, { user: req.body.user, count: 0 }); // This comes last, so that an error logs nobody in.
  req.session.save((err) => err ? next(err) : res.redirect(303, '/devices'));
});
routes.all('/devices', express.urlencoded(), async (req, res) => {
  const { user } = req.session;
  if (!user) return res.send('<form method="post" action="/login"><input name="user"><button>Log in</button></form>');
  if (req.method === 'POST') {
    await client.sendCommand(req.body?.end ? ['SESSION.END', user, req.body.end] : ['SESSION.LOGOUT', user, 'KEEP', keyOf(req)]);
  }
  const devices = await client.sendCommand(['SESSION.DEVICES', user, 'CURRENT', keyOf(req)]);
  const rows = devices.map((d) => `<li>${escape(d.label)}, last used ${new Date(d.used).toUTCString()}
    ${d.current ? '(this device)' : `<button name="end" value="${d.handle}">Log out</button>`}`);
  res.send(`<h1>Your devices</h1><form method="post"><ul>${rows.join('')}</ul><button>Log out the others</button></form>`);
});
