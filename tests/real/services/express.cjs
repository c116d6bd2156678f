// An ordinary application of Express and socket.io.
const express = require("express");
const { Server } = require("socket.io");

const app = express();
app.get("/up", (request, reply) => reply.send("up"));
app.post("/page", express.raw({ type: () => true }), (request, reply) =>
  reply.status(process.env.VERSION === "broken" ? 500 : 200).send(process.env.VERSION));
app.get("/page", (request, reply) => reply.json({ cell: "page" }));

new Server(app.listen(process.env.PORT)).on("connection", (socket) =>
  socket.on("double", (number, answer) => answer(2 * number)));
