# This stands in for the chart of docs/start/application.md, and has only the values that it sets.
apiVersion: v2
name: postgres
version: 1.6.10
