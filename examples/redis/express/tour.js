// This is the site of the tour in docs/start/express.md. Its page /set takes a second, so that requests overlap. To run it, after `npm ci`:
//	REDIS_URL=redis://127.0.0.1:6380 PORT=8080 node tour.js
// The login asks for no password. Only /devices needs sessnode, so you can compare the other pages on Redis.
import { setTimeout } from 'node:timers/promises';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import passport from 'passport';
import { createClient } from 'redis';

passport.serializeUser((user, done) => done(null, user));
passport.deserializeUser((user, done) => done(null, user));

const client = await createClient({ url: process.env.REDIS_URL ?? 'redis://127.0.0.1:6380' }).on('error', console.error).connect();
const app = express();
app.use(express.urlencoded());
app.use(session({ store: new RedisStore({ client }), secret: 'a secret', resave: false, saveUninitialized: false }));
app.use(passport.session());

const show = (res, lines) => res.type('text').send(`${lines.join('\n')}\n`);
const save = (req, res, next) => req.session.save((err) => err ? next(err) : res.sendStatus(204));
const loggedIn = (req, res, next) => req.user ? next() : show(res.status(401), ['not logged in']);

app.post('/login', (req, res, next) => req.login(req.body.user, next), (req, res, next) => {
  req.session.device = req.get('User-Agent');
  save(req, res, next);
});
app.post('/logout', (req, res, next) => req.logout(next), (req, res) => res.sendStatus(204));

app.get('/', loggedIn, (req, res) => show(res, [JSON.stringify({ user: req.user, draft: req.session.draft, theme: req.session.theme })]));
app.post('/set', loggedIn, async (req, res, next) => {
  await setTimeout(1000); // This stands for the page's own work.
  req.session.draft = req.body.draft ?? req.session.draft;
  req.session.theme = req.body.theme ?? req.session.theme;
  save(req, res, next);
});

app.get('/devices', loggedIn, async (req, res) => {
  const devices = await client.sendCommand(['SESSION.DEVICES', req.user, 'CURRENT', `sess:${req.sessionID}`]);
  show(res, devices.map((device) => device.current ? `${device.label} (this device)` : device.label).sort());
});
app.listen(process.env.PORT ?? 8080, '127.0.0.1');
