// chat.cjs URL: clients of socket.io begin with polling, change to a WebSocket, and talk.
const assert = require("node:assert");
const { io } = require("socket.io-client");

async function talk(number) {
  const socket = io(process.argv[2], { forceNew: true, reconnection: false });
  socket.on("connect_error", assert.fail);
  await new Promise((resolve) => socket.io.engine.once("upgrade", resolve));
  assert.equal(await socket.timeout(60000).emitWithAck("double", number), 2 * number);
  assert.equal(socket.io.engine.transport.name, "websocket");
  socket.close();
}

Promise.all([...Array(20).keys()].map(talk)).then(() => console.log("talked"));
