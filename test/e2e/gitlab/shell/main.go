// Stands in for gitlab-shell, with the same package of Gitaly. Git runs it in place of ssh.
//
//	shell [OPTIONS] -p PORT HOST "SERVICE '/PATH'"
package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/sirupsen/logrus"
	gitalyauth "gitlab.com/gitlab-org/gitaly/v18/auth"
	"gitlab.com/gitlab-org/gitaly/v18/client"
	"gitlab.com/gitlab-org/gitaly/v18/proto/go/gitalypb"
	"google.golang.org/grpc"
)

func serve(service, address, path, protocol string) (int32, error) {
	ctx := context.Background()
	registry := client.NewSidechannelRegistry(logrus.New())
	token := grpc.WithPerRPCCredentials(gitalyauth.RPCCredentialsV2(os.Getenv("GITALY_TOKEN")))
	conn, err := client.DialSidechannel(ctx, address, registry, client.WithGrpcOptions([]grpc.DialOption{token}))
	if err != nil {
		return 0, err
	}
	defer conn.Close()

	repository := &gitalypb.Repository{StorageName: "default", RelativePath: path, GlRepository: "project-1"}
	switch service {
	case "git-upload-pack":
		return client.UploadPackWithSidechannel(ctx, conn, registry, os.Stdin, os.Stdout, os.Stderr,
			&gitalypb.SSHUploadPackWithSidechannelRequest{Repository: repository, GitProtocol: protocol})
	case "git-receive-pack":
		return client.ReceivePack(ctx, conn, os.Stdin, os.Stdout, os.Stderr,
			&gitalypb.SSHReceivePackRequest{Repository: repository, GlId: "user-1", GlRepository: "project-1"})
	default:
		return client.UploadArchive(ctx, conn, os.Stdin, os.Stdout, os.Stderr,
			&gitalypb.SSHUploadArchiveRequest{Repository: repository})
	}
}

func main() {
	last := os.Args[len(os.Args)-3:]
	service, path, _ := strings.Cut(last[2], " ")
	status, err := serve(service, os.Getenv("GITALY_SCHEME")+"://"+last[1]+":"+last[0], strings.Trim(path, "'/"), os.Getenv("GIT_PROTOCOL"))
	if err != nil {
		fmt.Fprintln(os.Stderr, "shell:", err)
		status = 1
	}
	os.Exit(int(status))
}
