// GraphiQL, unchanged, for the door that serves this page.
import { createTransport } from "@graphiql/toolkit";
import { GraphiQL } from "graphiql";
import "graphiql/style.css";
import { createClient } from "graphql-ws";
import { createElement } from "react";
import { createRoot } from "react-dom/client";

globalThis.MonacoEnvironment = {
  getWorker(_id: string, label: string) {
    const name = ["json", "graphql"].includes(label) ? label : "editor";

    return new Worker(`${name}.js`, { type: "module" });
  },
};

const transport = createTransport({
  url: "/graphql",
  subscriptionClient: createClient({ url: `ws://${location.host}/graphql` }),
});

createRoot(document.getElementById("root")).render(createElement(GraphiQL, { transport }));
