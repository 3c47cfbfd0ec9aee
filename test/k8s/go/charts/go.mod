// Nothing is built here. The file go.sum pins the releases whose charts the round trip uses.
module skerry.dev/test/charts

go 1.27.0
