[app]
cells = front
private = yes
shares = bikes, billing
shares = reports
