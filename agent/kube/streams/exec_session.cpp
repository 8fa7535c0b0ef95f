// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/request_checks.h"
#include "agent/kube/streams/engine/channels.h"
#include "agent/kube/streams/responders.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::streams {
namespace {

/// Runs one command, or attaches to one container, once the client has opened its streams.
class ExecSession final : public Session {
public:
    ExecSession(
        StreamRequest request, bool sendsStatus, const http::Answer &answer, const Opener &opener,
        QObject *parent)
        : Session(answer, opener, parent)
        , m_request(std::move(request))
        , m_sendsStatus(sendsStatus)
    {
        const std::pair<const char *, bool> streams[] = {
            {"stdin", m_request.target.input},
            {"stdout", m_request.standardOutput},
            {"stderr", m_request.standardError},
            {"error", true},
            {"resize", m_request.target.terminal}};
        for (const auto &[type, isExpected] : streams) {
            if (isExpected)
                m_missing.append(type);
        }
    }
    ~ExecSession() override
    {
        report(fail(code::unreachable, QStringLiteral("the agent is shutting down")));
        hangUp();
    }

private:
    static constexpr quint32 kProcess = 0;

    void handle(const StreamEvent &event) override
    {
        if (event.type == StreamEvent::Type::Open)
            return addStream(event.headers.value("streamtype"), event.stream);
        const QByteArray type = m_streams.key(event.stream);
        if (type != "stdin" && type != "resize")
            return;
        if (!m_missing.isEmpty()) {
            if (event.type == StreamEvent::Type::Data)
                hangUp(); // there is no process to take it
            else if (type == "stdin")
                m_isInputClosedEarly = true;
        } else if (type == "resize") {
            const auto size = m_sizes.feed(event.data);
            if (size && containers::checkTerminalSize(size->width(), size->height()))
                resize(kProcess, *size);
        } else if (event.type == StreamEvent::Type::Data) {
            write(kProcess, event.data);
        } else {
            closeInput(kProcess);
        }
    }

    void addStream(const QByteArray &type, quint32 stream)
    {
        if (!m_missing.removeOne(type))
            return;
        m_streams.insert(type, stream);
        if (!m_missing.isEmpty() || !isConnected())
            return;
        // A SPDY client reads an empty error stream as success, even if the connection was lost.
        // After a space, that stream is invalid JSON until the Status follows.
        if (!client().hasClosingHandshake())
            send("error", " ");
        open(kProcess, m_request.target);
        if (m_isInputClosedEarly)
            closeInput(kProcess);
    }

    void output(quint32, const QByteArray &bytes, bool isStandardError) override
    {
        send(isStandardError && !m_request.target.terminal ? "stderr" : "stdout", bytes);
    }

    void finished(quint32, const Result<std::optional<int>> &exitCode) override
    {
        report(exitCode);
    }

    void report(const Result<std::optional<int>> &exitCode)
    {
        const QJsonObject status = exitStatus(exitCode, m_request.target.kind == u"attach");
        send("error", m_sendsStatus ? toCompactJson(status) : stringAt(status, "message").toUtf8());
        client().finish();
    }

    void send(const QByteArray &type, const QByteArray &bytes)
    {
        if (const auto stream = m_streams.constFind(type); stream != m_streams.constEnd())
            client().send(*stream, bytes);
    }

    StreamRequest m_request;
    bool m_sendsStatus;
    QByteArrayList m_missing;            ///< the types of the streams that are not open yet
    QMap<QByteArray, quint32> m_streams; ///< by type
    ResizeReader m_sizes;
    bool m_isInputClosedEarly = false;
};

} // namespace

void serveExec(
    const StreamRequest &request, Upgrade upgrade, const http::Answer &answer, const Opener &opener,
    QObject *parent)
{
    auto *const session = new ExecSession(request, upgrade.sendsStatus, answer, opener, parent);
    session->start(std::move(upgrade));
}

} // namespace qd::kube::streams
