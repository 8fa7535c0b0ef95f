// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/device_registrar.h"

#include "shared/net/grpc/server.h"
#include "shared/net/http/server.h"
#include "shared/os/files.h"
#include "shared/os/unix_address.h"

#include <QDir>
#include <sys/stat.h>

namespace qd::kube::kubelet {
namespace {

class RegisterCall : public grpc::ServerCall::Listener {
public:
    RegisterCall(std::shared_ptr<grpc::ServerCall> call, RegisterDevices accept)
        : m_call(std::move(call))
        , m_accept(std::move(accept))
    {
    }

    void received(const QByteArray &message) override { m_request = message; }
    void inputEnded() override
    {
        const auto accepted = decodeDeviceRegistration(m_request).and_then(m_accept);
        if (!accepted)
            return m_call->finish(grpc::Code::InvalidArgument, accepted.error().text());
        m_call->send({});
        m_call->finish(grpc::Code::Ok, {});
    }

private:
    const std::shared_ptr<grpc::ServerCall> m_call;
    const RegisterDevices m_accept;
    QByteArray m_request;
};

Result<bool> hasListener(const QString &path)
{
    const sockaddr_un address = *unixAddress(QFile::encodeName(path));
    const FileDescriptor probe(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!probe.isValid())
        return errnoFailure("cannot check " + path);
    return connect(probe.get(), reinterpret_cast<const sockaddr *>(&address), sizeof address) ==
               0 ||
           errno == EAGAIN;
}

} // namespace

Result<std::unique_ptr<QObject>> serveDeviceRegistration(const RegisterDevices &accept)
{
    const QString path = kDevicePluginDirectory + "/kubelet.sock";
    QD_TRY_ASSIGN(isTaken, hasListener(path));
    if (*isTaken)
        return fail(code::conflict, "another kubelet listens on " + path);
    QD_TRY(makeDirectory(kDevicePluginDirectory, 0750));
    for (const QFileInfo &file : QDir(kDevicePluginDirectory).entryInfoList(QDir::System)) {
        struct stat about {};
        if (lstat(QFile::encodeName(file.filePath()).constData(), &about) == 0 &&
            S_ISSOCK(about.st_mode))
            QD_TRY(removeFile(file.filePath()));
    }
    auto server =
        std::make_unique<http::Server>([](const http::Request &, const http::Answer &answer) {
            answer.send(http::text(400, "This socket serves only gRPC\n"));
        });
    server->setHttp2Handler(
        grpc::serve([accept](const http::Request &request, const auto &, const auto &call) {
            if (request.path.toByteArray() == "/v1beta1.Registration/Register")
                call->listen(std::make_shared<RegisterCall>(call, accept));
            else
                call->finish(grpc::Code::Unimplemented, "unknown method");
        }));
    // The socket is open to all users, so the directory must keep them out.
    if (chmod(QFile::encodeName(kDevicePluginDirectory).constData(), 0750) != 0)
        return systemError(u"Cannot set the permissions of", kDevicePluginDirectory);
    QD_TRY(server->listenLocal(path));
    return server;
}

} // namespace qd::kube::kubelet
