// generated_client.py builds this program with the client that oapi-codegen generates.
//
//	go_client URL FOLDER
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	folder, ctx := os.Args[2], context.Background()
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{
		must(tls.LoadX509KeyPair(folder+"/client.pem", folder+"/client.key"))}}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(folder + "/ca.pem")))
	client := must(NewClientWithResponses(os.Args[1],
		WithHTTPClient(&http.Client{Transport: &http.Transport{TLSClientConfig: config}})))

	// Edit is a union, and its member `clear` is a Void.
	put := Edit{Put: &Note{Key: new("ann/zoë"), Text: new("hello")}}
	for _, edit := range []Edit{put, {Clear: json.RawMessage("null")}} {
		reply := must(client.SubmitWithResponse(ctx, nil, edit))
		if reply.JSON200 == nil {
			panic(string(reply.Body))
		}
		answer := must(client.QueryWithResponse(ctx, nil, Question{}))
		page := must(client.RecordsWithResponse(ctx, nil, RecordsJSONRequestBody{Map: "notes"}))
		batch := must(client.ChangesWithResponse(ctx, nil, ChangesJSONRequestBody{}))
		fmt.Println(reply.StatusCode(), must(reply.JSON200.Txid.Int64()) > 0, *answer.JSON200.Data,
			len(page.JSON200.Records), batch.JSON200.Exact)
	}
}
