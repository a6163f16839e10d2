// Pays once in a BullMQ job. The worker dies after paying and before acknowledging, so another worker gets the job.
const { fork } = require('node:child_process');
const { Queue, Worker } = require('bullmq');

// By default BullMQ checks for stalled jobs every 30 s.
const options = { connection: { path: process.env.REDIS }, stalledInterval: 1000 };
const order = { method: 'POST', body: JSON.stringify({ customer: 'acme', amountCents: 4900 }) };
/** @returns {Promise<void>} */
const pay = async () => {
    const response = await fetch(`${process.env.RETRYSCOPE_URL}/charges`, order);
    if (!response.ok) throw new Error(response.statusText);
};

if (process.send) {
    new Worker('orders', () => pay().then(() => process.kill(process.pid, 'SIGKILL')), { ...options, lockDuration: 1000 });
} else {
    new Queue('orders', options).add('pay', {});
    fork(__filename).on('exit', () => new Worker('orders', pay, options).on('completed', () => process.exit()));
}
