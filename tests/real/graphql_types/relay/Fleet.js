// Only Relay's compiler reads this file.
import { graphql } from "relay-runtime";

graphql`
  fragment Fleet_ship on Ship @refetchable(queryName: "FleetShipQuery") {
    name
  }
`;

graphql`
  query FleetSearchQuery {
    search(n: 2) {
      ...Fleet_ship @alias
      ... on Pilot {
        age
      }
    }
  }
`;

graphql`
  mutation FleetDeleteMutation($id: ID!) {
    deleteShip(id: $id) {
      deletedId @deleteRecord
    }
  }
`;
