// Express with its sessions in Redis, or in sessnode, through connect-redis and redis. To run it, after `npm ci`:
//	REDIS_URL=redis://127.0.0.1:6379 PORT=8080 node server.js
import { setTimeout } from 'node:timers/promises';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';

const client = await createClient({ url: process.env.REDIS_URL }).on('error', console.error).connect();
const store = new RedisStore({ client });
const page = ({ session: s }, res) => res.send(s.user ? `${s.user} ${s.count}` : 'nobody');
// express-session would answer 200 though its own save fails, and this client repeats no command.
const savedPage = (req, res, next) => req.session.save((err) => err ? next(err) : page(req, res));
const app = express();
app.use(session({ store, secret: 'a secret', resave: false, saveUninitialized: false }));
app.get('/', page);
app.post('/login', express.urlencoded(), (req, res, next) => req.session.regenerate((err) => {
  if (err) return next(err);
  Object.assign(req.session, { user: req.body.user, count: 0 });
  savedPage(req, res, next);
}));
app.post('/count', async (req, res, next) => {
  await setTimeout(50); // the page's own work
  if (!req.session.user) return page(req, res);
  req.session.count++;
  savedPage(req, res, next);
});
app.post('/logout', (req, res, next) => req.session.destroy((err) => err ? next(err) : res.send('nobody')));
app.listen(process.env.PORT ?? 8080, '127.0.0.1');
