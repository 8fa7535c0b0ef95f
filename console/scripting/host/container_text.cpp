// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/container_text.h"

#include "console/client/api/workload_streams.h"

#include <QStringDecoder>

namespace qd::scripting {
namespace {

class ContainerText final : public session::ByteStream {
public:
    template <class Request>
    ContainerText(session::Client &client, const Result<Request> &request)
    {
        if (!request) {
            QMetaObject::invokeMethod(
                this, [this, error = request.error()] { Q_EMIT ended(error); },
                Qt::QueuedConnection);
            return;
        }
        m_stream = std::make_unique<session::ContainerStream>(client, *request);
        connect(m_stream.get(), &session::ContainerStream::output, this, &ContainerText::decode);
        connect(m_stream.get(), &session::ContainerStream::finished, this, &ContainerText::finish);
    }

    void write(const QByteArray &bytes) override { m_stream->write(bytes); }
    void close() override { m_stream->closeInput(); }

private:
    void decode(const QByteArray &bytes, bool isStandardError)
    {
        const QString text = (isStandardError ? m_errDecoder : m_outDecoder).decode(bytes);
        if (!text.isEmpty())
            Q_EMIT received(api::jsonLineOf(
                {{QLatin1String("out"), isStandardError ? QString() : text},
                 {QLatin1String("err"), isStandardError ? text : QString()}}));
    }

    void finish(const Result<std::optional<int>> &exitCode)
    {
        if (exitCode && exitCode->has_value())
            Q_EMIT received(api::toJsonLine(api::ContainerOutput{.exitCode = *exitCode}));
        Q_EMIT ended(exitCode ? Error() : exitCode.error());
    }

    std::unique_ptr<session::ContainerStream> m_stream;
    QStringDecoder m_outDecoder{QStringDecoder::Utf8};
    QStringDecoder m_errDecoder{QStringDecoder::Utf8};
};

} // namespace

bool isContainerOutput(const QString &method)
{
    return method == api::kContainerLogs.name || method == api::kContainerExec.name;
}

std::unique_ptr<session::ByteStream>
openContainerText(session::Client &client, const QString &method, const QCborMap &params)
{
    if (method == api::kContainerLogs.name)
        return std::make_unique<ContainerText>(client, api::fromCbor<api::ContainerLogs>(params));
    const auto request = api::fromCbor<api::ContainerExec>(params);
    auto stream = std::make_unique<ContainerText>(client, request);
    if (request && request->input) {
        stream->write(params.value(QLatin1String("inputText")).toString().toUtf8());
        stream->close();
    }
    return stream;
}

} // namespace qd::scripting
