; What `cell deploy` deploys, and where: cell-app(5).
[app]
cells = @NAME@
; No other application of the mesh may use its topics, roles and secrets.
private = yes
