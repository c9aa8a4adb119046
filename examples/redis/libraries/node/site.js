// What the applications in this directory share. libraries_test.go describes their pages and their environment.
export const address = { host: '127.0.0.1', port: Number(process.env.PORT) };
export const secret = 'a secret of at least thirty-two characters';

// Without a prefix, each library uses its default.
export const prefix = process.env.PREFIX || undefined;

// work returns when the backend has done a job.
export async function work(job) {
  const response = await fetch(`${process.env.BACKEND_URL}/work?${new URLSearchParams({ job: job ?? '' })}`);
  const answer = await response.text();
  if (!response.ok) throw new Error(`the backend answered ${response.status}: ${answer}`);
}
