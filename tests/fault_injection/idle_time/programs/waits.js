// Like waits.py.
const { execSync } = require("child_process");
const { Worker } = require("worker_threads");
const WAIT = 1000 * 1000;

async function measure(name, wait) {
  const [monotonic, wall] = [performance.now(), Date.now()];
  await new Promise(wait);
  console.log(name, (performance.now() - monotonic) / 1000, (Date.now() - wall) / 1000);
}

(async () => {
  await measure("timeout", (done) => setTimeout(done, WAIT));
  await measure("atomics", (done) => done(Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, WAIT)));
  await measure("child", (done) => done(execSync("sleep 1000")));
  await measure("worker", (done) => new Worker(`setTimeout(() => {}, ${WAIT})`, { eval: true }).on("exit", done));
})();
