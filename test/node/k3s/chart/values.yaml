image: ""
greeting: one
port: 80
claims: [data]
