; Where the shop is deployed: cell-app(5).
[app]
cells = shop
private = yes

[env production]
servers = ssh://one.example.org ssh://two.example.org ssh://three.example.org
host = shop.example.org
instances = 3
