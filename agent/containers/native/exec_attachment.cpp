// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/exec_attachment.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/container_files.h"
#include "agent/containers/native/monitor/descriptor_passing.h"
#include "agent/containers/native/monitor/id_mapping.h"
#include "agent/containers/native/root_directory.h"
#include "shared/async/async.h"
#include "shared/base/json_text.h"
#include "shared/base/string_utils.h"
#include "shared/formats/tree/tool.h"
#include "shared/os/files.h"
#include "shared/os/terminal.h"
#include "shared/os/text_file.h"

#include <QJsonDocument>
#include <sys/stat.h>

namespace qd::nativeruntime {
namespace {

constexpr std::chrono::seconds kExecStartTimeout{60};
constexpr qsizetype kExecReadBytes = 64 * 1024;
/// Two pipes of the largest size that an unprivileged process can set.
constexpr qint64 kMaxDrainBytes = 2 << 20;
constexpr char kEndOfTransmission = 4;

/// The right to exec gives no more than the container's user has, so only root can become another.
Result<void> takeExecOptions(Process &process, const RootDirectory &root)
{
    const QStringList words = process.arguments;
    const qsizetype end = words.indexOf(u"--", 3);
    if (end < 0 || end + 1 == words.size())
        return fail(code::badInput, "Expected USER DIRECTORY NAME=VALUE... -- COMMAND...");
    if (words[1] != u"-") {
        QD_TRY_ASSIGN(own, root.lookUpUser(process.user));
        QD_TRY_ASSIGN(other, root.lookUpUser(words[1]));
        if (own->uid != 0 && *own != *other)
            return fail(code::denied, "Only a container that runs as root can change its user");
        process.user = words[1];
    }
    if (words[2].startsWith(u'/'))
        process.workingDirectory = words[2];
    else if (words[2] != u"-")
        return fail(code::badInput, "The working directory must be absolute");
    process.environment = mergeEnvironment(process.environment, words.mid(3, end - 3));
    process.arguments = words.mid(end + 1);
    return {};
}

Result<QByteArray> execProcessJson(
    const QString &bundle, const Record &record, int pid, const api::ContainerExec &request)
{
    Process process = planExec(record.launch.process, request);
    QD_TRY_ASSIGN(root, RootDirectory::open(QStringLiteral("/proc/%1/root").arg(pid)));
    if (request.command.value(0) == QLatin1String(tree::kExecCommand))
        QD_TRY(takeExecOptions(process, *root));
    QD_TRY_ASSIGN(user, root->lookUpUser(process.user));
    QJsonObject json = ociProcess(process, *user);
    // runc would not take this from the container's configuration.
    QD_TRY_ASSIGN(config, readFileBytes(bundle + "/config.json", 2 * kMaxRecordBytes));
    json.insert(u"apparmorProfile", QJsonDocument::fromJson(*config)["process"]["apparmorProfile"]);
    if (request.terminal) {
        json.insert(u"terminal", true);
        json.insert(
            u"consoleSize", QJsonObject{{"width", request.columns}, {"height", request.rows}});
    }
    return ociText(json);
}

Error execError(const FileDescriptor &errors)
{
    QString text = QString::fromUtf8(readUpTo(errors.get(), kExecReadBytes)).trimmed();
    text.remove(QStringLiteral("exec failed: "));
    text.remove(QStringLiteral("unable to start container process: "));
    if (text.isEmpty())
        text = QStringLiteral("runc failed");
    return {text.startsWith(u"exec: ") ? code::badInput : code::io, text, {}, nullptr};
}

} // namespace

Result<std::shared_ptr<ExecDescriptors>> spawnExecMonitor(
    const Layout &layout, const Record &record, int pid, const api::ContainerExec &request,
    const QString &mode)
{
    const auto json = execProcessJson(layout.bundle(record.id), record, pid, request);
    const auto runc = findRunc();
    if (!json || !runc)
        return fail(json ? runc.error() : json.error());
    // Not with makeDirectory(), which would create the bundle of a container that has just exited.
    const QString directory = layout.bundle(record.id) + "/exec-" + randomHex(8);
    if (mkdir(directory.toStdString().c_str(), 0700) != 0)
        return systemError(u"Cannot create", directory);
    QD_TRY(writeFile(directory + "/process.json", *json));
    int ends[2] = {-1, -1};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return systemError(u"Cannot connect to", layout.monitorProgram);
    FileDescriptor channel(ends[0]);
    const FileDescriptor monitorChannel(ends[1]);
    auto input = request.input && !request.terminal ? monitor::makePipe() : monitor::Pipe();
    auto output = request.terminal ? monitor::Pipe() : monitor::makePipe();
    auto errors = monitor::makePipe();
    monitor::Spawn spawn;
    spawn.arguments = toStdStrings(
        {layout.monitorProgram, QStringLiteral("exec"), *runc, layout.runcState(), record.id,
         directory, mode});
    spawn.descriptors = {
        input.reader.get(), output.writer.get(), errors.writer.get(), monitorChannel.get()};
    if (!monitor::givePipesToContainer(layout.bundle(record.id).toStdString(), spawn.descriptors))
        return errnoFailure("Cannot set the owner of the command's pipes");
    const pid_t child = monitor::spawnProcess(std::move(spawn));
    if (child < 0)
        return systemError(u"Cannot run", layout.monitorProgram);
    monitor::waitForExit(child); // it continues in the background
    return std::make_shared<ExecDescriptors>(ExecDescriptors{
        std::move(channel), std::move(input.writer), std::move(output.reader),
        std::move(errors.reader)});
}

void ExecAttachment::Stream::open(FileDescriptor descriptor)
{
    close();
    file = std::move(descriptor);
    if (!file.isValid())
        return;
    monitor::setNonBlocking(file);
    notifier.setSocket(file.get());
}

void ExecAttachment::Stream::watch(bool enabled)
{
    notifier.setEnabled(enabled && file.isValid());
}

void ExecAttachment::Stream::close()
{
    notifier.setEnabled(false);
    file.reset();
}

ExecAttachment::ExecAttachment()
{
    std::signal(SIGPIPE, SIG_IGN); // the command may close its input
    connect(&m_channel.notifier, &QSocketNotifier::activated, this, &ExecAttachment::readChannel);
    connect(&m_input.notifier, &QSocketNotifier::activated, this, &ExecAttachment::flushInput);
    for (size_t i = 0; i < m_outputs.size(); ++i)
        connect(&m_outputs[i].notifier, &QSocketNotifier::activated, this, [this, i] {
            readOutput(i);
        });
}

Task<std::unique_ptr<containers::Attachment>> ExecAttachment::start(
    QThreadPool &workers, Layout layout, Record record, int pid, api::ContainerExec request)
{
    const bool hasTerminal = request.terminal;
    QD_CO_TRY_ASSIGN(room, co_await reserveUpload(&workers, layout, pid, &request.command));
    QString mode = request.terminal ? "terminal" : "pipes";
    if (!request.terminal && request.command.value(0) == QLatin1String(tree::kToolCommand)) {
        mode = "tool";
        request.command = QStringList{"/proc/self/fd/3", "files"} + request.command.mid(1);
    }
    const auto spawned = co_await inWorker(
        workers, spawnExecMonitor, std::move(layout), std::move(record), pid, std::move(request),
        mode);
    QD_CO_TRY(spawned);
    ExecDescriptors &descriptors = **spawned;
    std::unique_ptr<ExecAttachment> self(new ExecAttachment);
    self->m_room = *room;
    self->m_channel.open(std::move(descriptors.channel));
    self->m_input.open(std::move(descriptors.input));
    self->m_outputs[0].open(std::move(descriptors.output));
    self->m_outputs[1].open(std::move(descriptors.errors));
    self->m_channel.watch(true);
    const auto hasAnswered = [exec = self.get()] { return exec->m_hasAnswered; };
    const QDeadlineTimer deadline(kExecStartTimeout);
    QD_CO_TRY(co_await waitUntil(self.get(), &ExecAttachment::answered, hasAnswered, deadline));
    if (!self->m_hasStarted || (hasTerminal && !self->m_terminal.isValid()))
        co_return fail(execError(self->m_outputs[1].file));
    if (hasTerminal) {
        self->m_input.open(FileDescriptor(fcntl(self->m_terminal.get(), F_DUPFD_CLOEXEC, 0)));
        self->m_outputs[0].open(FileDescriptor(fcntl(self->m_terminal.get(), F_DUPFD_CLOEXEC, 0)));
    }
    self->m_isAttached = true;
    self->updateReading();
    co_return std::move(self);
}

void ExecAttachment::write(const QByteArray &bytes)
{
    m_pendingInput += bytes;
    QMetaObject::invokeMethod(this, &ExecAttachment::flushInput, Qt::QueuedConnection);
}

void ExecAttachment::closeInput()
{
    m_isInputClosing = true;
    write({});
}

void ExecAttachment::resize(int columns, int rows)
{
    setWindowSize(m_terminal.get(), {columns, rows});
}

void ExecAttachment::setPaused(bool paused)
{
    m_isPaused = paused;
    updateReading();
}

void ExecAttachment::readChannel()
{
    monitor::SocketMessage message = monitor::receiveMessage(m_channel.file.get());
    if (!std::exchange(m_hasAnswered, true)) {
        m_hasStarted = message.text == monitor::kExecStarted;
        m_terminal = std::move(message.descriptor);
        Q_EMIT answered();
        return;
    }
    m_channel.close();
    if (message.text.empty())
        m_outcome = fail(code::io, QStringLiteral("The command's monitor was killed."));
    else
        m_outcome = std::optional(QByteArray::fromStdString(message.text).toInt());
    if (!m_hasRoom)
        m_outcome = fail(m_hasRoom.error());
    m_room = {};
    m_bytesToDrain = kMaxDrainBytes;
    updateReading();
}

void ExecAttachment::readOutput(size_t index)
{
    Stream &stream = m_outputs[index];
    if (m_isPaused || !stream.file.isValid())
        return;
    QByteArray bytes(kExecReadBytes, Qt::Uninitialized);
    const ssize_t size = read(stream.file.get(), bytes.data(), size_t(bytes.size()));
    const bool isEmptyForNow = size < 0 && errno == EAGAIN;
    m_bytesToDrain -= std::max<qint64>(size, 0);
    if (m_outcome ? size <= 0 || m_bytesToDrain < 0 : size <= 0 && !isEmptyForNow)
        stream.close();
    updateReading();
    if (size > 0)
        Q_EMIT output(bytes.left(size), index == 1);
}

void ExecAttachment::flushInput()
{
    qint64 written = m_pendingInput.size(); // input that the command no longer reads is dropped
    if (m_input.file.isValid() && written > 0 && !(m_hasRoom = m_room.check()))
        m_input.close(); // the tool then removes its unfinished file
    if (m_input.file.isValid() && written > 0) {
        const ssize_t size =
            ::write(m_input.file.get(), m_pendingInput.constData(), size_t(written));
        if (size >= 0 || errno == EAGAIN)
            written = std::max<qint64>(size, 0);
        else
            m_input.close();
    }
    m_pendingInput.remove(0, written);
    if (m_isInputClosing && m_pendingInput.isEmpty() && m_input.file.isValid()) {
        if (m_terminal.isValid())
            monitor::writeFully(m_terminal.get(), {&kEndOfTransmission, 1});
        m_input.close();
    }
    m_input.watch(!m_pendingInput.isEmpty());
    if (written > 0)
        Q_EMIT inputWritten(written);
}

/// Until the exit, the notifiers drive the reading. Then each stream is read until it is empty.
void ExecAttachment::updateReading()
{
    for (Stream &stream : m_outputs)
        stream.watch(m_isAttached && !m_isPaused && !m_outcome);
    if (!m_isAttached || m_isPaused || !m_outcome)
        return;
    const auto drain = [this] {
        for (size_t i = 0; i < m_outputs.size(); ++i) {
            if (m_outputs[i].file.isValid())
                return readOutput(i);
        }
        if (std::exchange(m_isAttached, false) && m_outcome)
            Q_EMIT finished(*m_outcome);
    };
    QMetaObject::invokeMethod(this, drain, Qt::QueuedConnection);
}

} // namespace qd::nativeruntime
