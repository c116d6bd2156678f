; Where the shop is deployed: cell-app(5).
[app]
cells = shop

[env production]
servers = ssh://one.example.org ssh://two.example.org ssh://three.example.org
host = shop.example.org
instances = 3
