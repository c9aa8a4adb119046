// This worker prints the end of each session. To run it: REDIS_URL=redis://127.0.0.1:6379 node devices_worker.js
import { createClient } from 'redis';

const key = 'sessnode:events';
const client = await createClient({ url: process.env.REDIS_URL }).on('error', console.error).connect();
const isNew = await client.xGroupCreate(key, 'express', '$').catch((err) => { if (!err.message.startsWith('BUSYGROUP')) throw err; });
console.log(`${isNew ? 'the group is new and has no earlier events; ' : ''}waiting for events`);
for (;;) {
  const streams = await client.xReadGroup('express', 'worker', { key, id: '>' }, { BLOCK: 2000 });
  for (const { id, message: e } of streams?.[0].messages ?? []) {
    if (e.kind === 'dropped' || e.user && e.reason) console.log(JSON.stringify([e.kind, e.user, e.label, e.reason]));
    await client.xAck(key, 'express', id);
  }
}
