// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/attachment.h"

#include "agent/containers/docker/wire.h"
#include "shared/async/backoff.h"

#include <QPointer>
#include <QSocketNotifier>
#include <csignal>
#include <sys/syscall.h>

namespace qd::docker {
namespace {

using namespace std::chrono_literals;
using ExitCode = std::optional<int>;

/// Emits the body of a response as output. It takes no input.
class OutputAttachment : public containers::Attachment {
public:
    OutputAttachment(Connection connection, bool hasTerminal)
        : m_connection(std::move(connection))
        , m_hasTerminal(hasTerminal)
    {
        m_connection.setTimeout(Connection::kNoTimeout);
        m_reading = readOutput().spawn(
            this, [this](const Result<ExitCode> &exitCode) { Q_EMIT finished(exitCode); });
    }
    ~OutputAttachment() override { stopReading(); }

    void setPaused(bool paused) override
    {
        m_isPaused = paused;
        if (!paused)
            wake();
    }

protected:
    /// Called after the last output.
    virtual Task<ExitCode> readExitCode() = 0;
    Connection &connection() { return m_connection; }
    bool hasTerminal() const { return m_hasTerminal; }
    /// For the destructor of a subclass whose members readExitCode() uses.
    void stopReading() const { m_reading.cancel(); }
    /// Reads the rest of the body into memory, even while paused.
    void readAhead()
    {
        m_readsAhead = true;
        wake();
    }

private:
    void wake()
    {
        if (m_resume) // not from inside the caller
            QTimer::singleShot(0, this, std::exchange(m_resume, {}));
    }

    /// The next part of the body, once the attachment is not paused.
    Task<QByteArray> readPart()
    {
        Result<QByteArray> rest = QByteArray();
        bool hasRest = false;
        while (m_isPaused) {
            if (m_readsAhead && !std::exchange(hasRest, true)) {
                rest = co_await m_connection.readAll();
                continue;
            }
            auto resumed = fromCallback<void>(
                [this](const auto &done) { m_resume = [done] { done(Result<void>()); }; });
            ignore(co_await resumed);
        }
        if (hasRest)
            co_return rest;
        co_return co_await m_connection.read();
    }

    Task<ExitCode> readOutput()
    {
        const QPointer<QObject> self(this); // a receiver may destroy the attachment
        FrameDecoder decoder;
        co_await yield();
        for (;;) {
            QD_CO_TRY_ASSIGN(bytes, co_await readPart());
            if (bytes->isEmpty())
                break;
            Result<QList<FrameDecoder::Chunk>> chunks = QList<FrameDecoder::Chunk>{{*bytes, false}};
            if (!m_hasTerminal)
                chunks = decoder.feed(*bytes);
            QD_CO_TRY(chunks);
            for (const FrameDecoder::Chunk &chunk : std::as_const(*chunks)) {
                Q_EMIT output(chunk.bytes, chunk.isStandardError);
                if (!self)
                    co_return ExitCode();
            }
        }
        if (decoder.isInsideFrame())
            co_return fail(code::unreachable, QStringLiteral("Docker's output ended early"));
        co_return co_await readExitCode();
    }

    Connection m_connection;
    bool m_hasTerminal;
    bool m_isPaused = false;
    bool m_readsAhead = false;
    std::function<void()> m_resume;
    TaskHandle m_reading;
};

/// Reads the response to a /wait request.
// NOLINTNEXTLINE(*-reference-coroutine-parameters): the attachment owns it and the task
Task<ExitCode> awaitExit(Connection &waiting)
{
    const auto body = co_await waiting.readAll();
    const auto json = body.and_then(parseJson);
    if (!json)
        co_return fail(
            json.error().during(QStringLiteral("Cannot read the container's exit code")));
    co_return ExitCode((*json)[u"StatusCode"].toInt());
}

class RunAttachment : public OutputAttachment {
public:
    RunAttachment(RunStreams streams, int pid)
        : OutputAttachment(std::move(streams.output), false)
        , m_waiting(std::move(streams.exit))
        , m_process(int(syscall(SYS_pidfd_open, pid, 0)))
    {
        // Docker discards the output that is still blocked two seconds after the process exits.
        if (!m_process.isValid()) {
            readAhead();
            return;
        }
        connect(&m_exit, &QSocketNotifier::activated, this, [this] {
            m_exit.setEnabled(false);
            readAhead();
        });
        m_exit.setSocket(m_process.get());
        m_exit.setEnabled(true);
    }
    ~RunAttachment() override { stopReading(); }

private:
    Task<ExitCode> readExitCode() override { return awaitExit(m_waiting); }

    Connection m_waiting;
    FileDescriptor m_process; ///< a pidfd
    QSocketNotifier m_exit{QSocketNotifier::Read};
};

class LogAttachment : public OutputAttachment {
public:
    /// `waiting` has a pending /wait request, if the log is followed until the container exits.
    LogAttachment(Connection log, const QJsonValue &inspect, std::unique_ptr<Connection> waiting)
        : OutputAttachment(std::move(log), inspect[u"Config"][u"Tty"].toBool())
        , m_waiting(std::move(waiting))
    {
        const Container container = containerFromInspect(inspect.toObject());
        if (container.state == Container::State::Exited)
            m_exitCode = container.exitCode;
    }
    ~LogAttachment() override { stopReading(); }

private:
    Task<ExitCode> readExitCode() override
    {
        if (!m_waiting)
            co_return m_exitCode;
        co_return co_await awaitExit(*m_waiting);
    }

    std::unique_ptr<Connection> m_waiting;
    ExitCode m_exitCode;
};

class CommandAttachment : public OutputAttachment {
public:
    /// `path` is the command's resource in the API.
    CommandAttachment(
        Connection connection, const api::ContainerExec &request, Daemon &daemon, QString path)
        : OutputAttachment(std::move(connection), request.terminal)
        , m_daemon(daemon)
        , m_path(std::move(path))
    {
        CommandAttachment::resize(request.columns, request.rows);
    }
    ~CommandAttachment() override
    {
        m_writing.cancel();
        // Docker leaves a detached shell running. Hang up, as a closed terminal does.
        if (m_process.isValid())
            syscall(SYS_pidfd_send_signal, m_process.get(), SIGHUP, nullptr, 0);
    }

    void write(const QByteArray &bytes) override
    {
        m_input.append(bytes);
        startWriting();
    }
    void closeInput() override
    {
        m_isInputClosed = true;
        startWriting();
    }
    void resize(int columns, int rows) override
    {
        if (!hasTerminal())
            return;
        m_wantedSize = QStringLiteral("w=%1&h=%2").arg(columns).arg(rows);
        startWriting();
    }

private:
    void startWriting()
    {
        if (!m_writing.isRunning())
            m_writing = writeInput().spawn(this, ignore);
    }

    /// Input waits for the resize before it. A failure means that the command has exited or does
    /// not read, which its exit code reports.
    Task<> writeInput()
    {
        const QPointer<QObject> self(this);
        while (self) {
            if (!m_wantedSize.isEmpty()) {
                ignore(co_await sendSize());
            } else if (!m_input.isEmpty()) {
                const QByteArray bytes = std::exchange(m_input, {});
                ignore(co_await connection().write(bytes));
                Q_EMIT inputWritten(bytes.size());
            } else if (!std::exchange(m_isInputClosed, false)) {
                break;
            } else if (hasTerminal()) { // closing the connection would also end the output
                const QByteArray endOfFile("\x04");
                ignore(co_await connection().write(endOfFile));
            } else {
                connection().closeWrite();
            }
        }
        co_return {};
    }

    Task<> sendSize()
    {
        const Request resize(
            "POST", m_path + QStringLiteral("/resize?") + std::exchange(m_wantedSize, {}));
        const auto resized = co_await m_daemon.call(resize);
        if (!resized || m_process.isValid())
            co_return {};
        // The resize has waited for the process to start, so it has a PID now.
        const Request inspect("GET", m_path + QStringLiteral("/json"));
        const auto state = co_await m_daemon.call(inspect);
        if (state && (*state)[u"Running"].toBool())
            m_process = FileDescriptor(int(syscall(SYS_pidfd_open, (*state)[u"Pid"].toInt(), 0)));
        co_return {};
    }

    Task<ExitCode> readExitCode() override
    {
        const Request inspect("GET", m_path + QStringLiteral("/json"));
        // A command may close its output before it exits, and Docker reports no exit to its caller.
        for (Backoff backoff(10ms, 1s);;) {
            const auto state = co_await m_daemon.call(inspect);
            if (!state)
                co_return fail(
                    state.error().during(QStringLiteral("Cannot read the command's exit code")));
            if (const QJsonValue exitCode = (*state)[u"ExitCode"]; exitCode.isDouble())
                co_return ExitCode(exitCode.toInt());
            co_await sleepFor(backoff.next());
        }
    }

    Daemon &m_daemon;
    QString m_path;
    QByteArray m_input;
    bool m_isInputClosed = false;
    QString m_wantedSize;     ///< as a query; empty once it has been sent
    FileDescriptor m_process; ///< a pidfd, with a terminal
    TaskHandle m_writing;
};

/// A new connection on which the response to `request` has begun.
Task<Connection> openStream(Daemon &daemon, Request request)
{
    auto connection = co_await daemon.open();
    QD_CO_TRY(connection);
    auto beginning = connection->begin(std::move(request));
    QD_CO_TRY(co_await beginning);
    co_return std::move(*connection);
}

} // namespace

Task<RunStreams> openRunStreams(Daemon &daemon, QString id)
{
    const QString path = QStringLiteral("/containers/") + id;
    const Request attach("POST", path + QStringLiteral("/attach?stream=1&stdout=1&stderr=1"));
    auto output = co_await openStream(daemon, attach);
    QD_CO_TRY(output);
    const Request wait("POST", path + QStringLiteral("/wait?condition=next-exit"));
    auto waiting = co_await openStream(daemon, wait);
    QD_CO_TRY(waiting);
    RunStreams streams{std::move(*output), std::move(*waiting)};
    co_return std::move(streams);
}

std::unique_ptr<containers::Attachment> attachToRun(RunStreams streams, int pid)
{
    return std::make_unique<RunAttachment>(std::move(streams), pid);
}

Task<std::unique_ptr<containers::Attachment>>
attachToLogs(Daemon &daemon, QString id, api::ContainerLogs options)
{
    const QString path = QStringLiteral("/containers/") + id;
    const Request inspecting("GET", path + QStringLiteral("/json"));
    QD_CO_TRY_ASSIGN(inspect, co_await daemon.call(inspecting));
    // The wait begins first, because a container run with --rm is gone when its log ends.
    const bool follows = options.follow && (*inspect)[u"State"][u"Running"].toBool();
    std::unique_ptr<Connection> waiting;
    if (follows) {
        const Request wait("POST", path + QStringLiteral("/wait"));
        auto connection = co_await openStream(daemon, wait);
        QD_CO_TRY(connection);
        waiting = std::make_unique<Connection>(std::move(*connection));
    }
    const QString tail = options.tail < 0 ? QStringLiteral("all") : QString::number(options.tail);
    const Request reading(
        "GET", path + QStringLiteral("/logs?stdout=1&stderr=1&follow=%1&tail=%2")
                          .arg(int(follows))
                          .arg(tail));
    auto log = co_await openStream(daemon, reading);
    QD_CO_TRY(log);
    co_return std::make_unique<LogAttachment>(std::move(*log), *inspect, std::move(waiting));
}

Task<std::unique_ptr<containers::Attachment>>
attachToCommand(Daemon &daemon, QString id, api::ContainerExec options)
{
    const QJsonObject settings{
        {"Cmd", QJsonArray::fromStringList(options.command)},
        {"Env", QJsonArray::fromStringList(options.environment)},
        {"User", options.user},
        {"Tty", options.terminal},
        {"AttachStdin", options.input},
        {"AttachStdout", true},
        {"AttachStderr", true}};
    const Request create(
        "POST", QStringLiteral("/containers/") + id + QStringLiteral("/exec"), settings);
    QD_CO_TRY_ASSIGN(created, co_await daemon.call(create));
    const QString path = QStringLiteral("/exec/") + encoded((*created)[u"Id"].toString());
    const QJsonObject mode{{"Tty", options.terminal}};
    const Request start("POST", path + QStringLiteral("/start"), mode);
    auto stream = co_await openStream(daemon, start);
    QD_CO_TRY(stream);
    co_return std::make_unique<CommandAttachment>(std::move(*stream), options, daemon, path);
}

} // namespace qd::docker
