// The clients in Go; see every_client.py. Only franz-go knows delegation tokens, and kafka-go has no OAUTHBEARER.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/IBM/sarama"
	kafkago "github.com/segmentio/kafka-go"
	kafkagoplain "github.com/segmentio/kafka-go/sasl/plain"
	kafkagoscram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	xdg "github.com/xdg-go/scram"
)

const patience = 15 * time.Second

type login struct {
	Name, Address, Ca, Mechanism, User, Secret, Certificate string
	Delegated                                               bool
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (it login) tls() *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(it.Ca)))
	if it.Certificate != "" {
		config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(it.Certificate, it.Certificate))}
	}
	return config
}

func (it login) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: it.Secret}, nil
}

func byFranz(it login) error {
	options := []kgo.Opt{kgo.SeedBrokers(it.Address), kgo.DialTLSConfig(it.tls()), kgo.RequestRetries(0)}
	proof := scram.Auth{User: it.User, Pass: it.Secret, IsToken: it.Delegated}
	if mechanism, ok := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: it.User, Pass: it.Secret}.AsMechanism(),
		"SCRAM-SHA-256": proof.AsSha256Mechanism(),
		"SCRAM-SHA-512": proof.AsSha512Mechanism(),
		"OAUTHBEARER":   oauth.Auth{Token: it.Secret}.AsMechanism(),
	}[it.Mechanism]; ok {
		options = append(options, kgo.SASL(mechanism))
	}
	client := must(kgo.NewClient(options...))
	defer client.Close()
	limited, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_, err := kmsg.NewPtrMetadataRequest().RequestWith(limited, client)
	return err
}

// Sarama leaves SCRAM to its user.
type conversation struct {
	*xdg.ClientConversation
	hash xdg.HashGeneratorFcn
}

func (it *conversation) Begin(user, password, authorized string) error {
	it.ClientConversation = must(it.hash.NewClient(user, password, authorized)).NewConversation()
	return nil
}

func bySarama(it login) error {
	config := sarama.NewConfig()
	config.Version, config.Metadata.Retry.Max = sarama.V4_0_0_0, 0
	config.Net.TLS.Enable, config.Net.TLS.Config = true, it.tls()
	hash := map[string]xdg.HashGeneratorFcn{"SCRAM-SHA-256": xdg.SHA256, "SCRAM-SHA-512": xdg.SHA512}[it.Mechanism]
	by := &config.Net.SASL
	by.Enable, by.Mechanism = it.Mechanism != "", sarama.SASLMechanism(it.Mechanism)
	by.User, by.Password, by.TokenProvider = it.User, it.Secret, it
	by.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{hash: hash} }
	client, err := sarama.NewClient([]string{it.Address}, config)
	if err != nil {
		return err
	}
	return client.Close()
}

func byKafkaGo(it login) error {
	transport := &kafkago.Transport{TLS: it.tls(), DialTimeout: patience}
	defer transport.CloseIdleConnections()
	switch it.Mechanism {
	case "PLAIN":
		transport.SASL = kafkagoplain.Mechanism{Username: it.User, Password: it.Secret}
	case "SCRAM-SHA-256":
		transport.SASL = must(kafkagoscram.Mechanism(kafkagoscram.SHA256, it.User, it.Secret))
	case "SCRAM-SHA-512":
		transport.SASL = must(kafkagoscram.Mechanism(kafkagoscram.SHA512, it.User, it.Secret))
	}
	client := kafkago.Client{Addr: kafkago.TCP(it.Address), Transport: transport, Timeout: patience}
	_, err := client.Metadata(context.Background(), &kafkago.MetadataRequest{})
	return err
}

func tell(client string, it login, err error) {
	said := "served"
	if err != nil {
		said = fmt.Sprintf("%q", err)
	}
	fmt.Printf("%s\t%s\t%s\n", client, it.Name, said)
}

func main() {
	var logins []login
	if err := json.Unmarshal(must(os.ReadFile(os.Args[1])), &logins); err != nil {
		panic(err)
	}
	for _, it := range logins {
		tell("franz-go", it, byFranz(it))
		if it.Delegated {
			continue
		}
		tell("sarama", it, bySarama(it))
		if it.Mechanism != "OAUTHBEARER" {
			tell("kafka-go", it, byKafkaGo(it))
		}
	}
}
