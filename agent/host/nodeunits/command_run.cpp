// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/command_run.h"

#include "agent/host/nodeunits/unit_act.h"
#include "agent/host/systemd/systemd1_wire.h"
#include "shared/formats/codec/codec.h"

#include "shared/base/json_text.h"
#include <QDBusUnixFileDescriptor>
#include <cstdlib>
#include <fcntl.h>
#include <unistd.h>

namespace qd::nodeunits {
namespace {

constexpr qsizetype kMostQueued = 256 * 1024; ///< for who listens; then the unit's output waits
constexpr qint64 kMostAhead = 256 * 1024;     ///< of its input, that it has not read yet

Setting setting(const char *name, const QVariant &value)
{
    return {QString::fromLatin1(name), QDBusVariant(value)};
}

Setting descriptor(const char *name, int file)
{
    return setting(name, QVariant::fromValue(QDBusUnixFileDescriptor(file)));
}

} // namespace

CommandRun::CommandRun(
    const EngineBus::Setup &engine, RunPlan plan, const UnitRun &wish,
    std::shared_ptr<rpc::Stream> stream, QObject *parent)
    : QObject(parent)
    , m_bus(std::make_shared<EngineBus>(engine))
    , m_plan(std::move(plan))
    , m_pipes(wish.pipe)
    , m_reads(wish.input)
    , m_hasTerminal(wish.terminal)
    , m_waits((wish.wait || wish.pipe) && m_plan.timer.isEmpty())
    , m_stream(std::move(stream))
{
    connect(m_stream.get(), &rpc::Stream::ended, this, &QObject::deleteLater);
    connect(m_stream.get(), &rpc::Stream::drained, this, &CommandRun::pace);
    connect(m_bus.get(), &EngineBus::lost, this, [this] { fail(noEngine()); });
    connect(m_bus.get(), &EngineBus::changed, this, [this](const QString &path, const QString &) {
        if (m_waits && !m_job && path == fleet::unitObjectPath(m_plan.service))
            look();
    });
    if (!m_bus->open()) {
        fail(noEngine());
        return;
    }
    // A connection carries descriptors only after its first answer.
    m_bus->manager(
        QStringLiteral("GetDefaultTarget"), {},
        [self = QPointer<CommandRun>(this)](const Result<QVariantList> &) {
            if (self)
                self->begin();
        });
}

CommandRun::~CommandRun()
{
    m_bus->disconnect(this);
    if (m_job)
        m_job->deleteLater();
    if (m_line >= 0)
        ::close(m_line);
}

void CommandRun::begin()
{
    if (m_waits)
        m_plan.settings.append(setting("AddRef", true));
    if (m_waits && m_pipes)
        takeOutput();
    const bool reads = m_waits && m_pipes && m_reads;
    if (reads && m_hasTerminal && !giveTerminal())
        return fail({code::io, QStringLiteral("Cannot allocate a pseudo-terminal."), {}, nullptr});
    if (reads && !m_hasTerminal)
        giveInput();
    m_job = startJob(
        m_bus, QStringLiteral("StartTransientUnit"), argumentsOf(m_plan),
        [self = QPointer<CommandRun>(this)](const Result<QCborMap> &job) {
            if (self)
                self->started(job);
        });
    m_plan.settings.clear(); // and with them our share of the writing ends
}

void CommandRun::takeOutput()
{
    if (!m_hasTerminal) {
        m_plan.settings.append(descriptor("StandardOutputFileDescriptor", m_out.writingEnd()));
        m_plan.settings.append(descriptor("StandardErrorFileDescriptor", m_err.writingEnd()));
    }
    const auto news = [this](OutputPipe &pipe, QByteArray UnitRunNews::*which) {
        pipe.closeWritingEnd(); // the message has its own
        connect(&pipe, &OutputPipe::came, this, [this, which](const QByteArray &bytes) {
            UnitRunNews written;
            written.*which = bytes;
            tell(written);
            pace();
        });
    };
    news(m_out, &UnitRunNews::out);
    news(m_err, &UnitRunNews::err);
}

/// It may end only once it has read all: so the input is asked for before the start has ended.
void CommandRun::giveInput()
{
    m_in = std::make_unique<InputPipe>();
    m_plan.settings.append(descriptor("StandardInputFileDescriptor", m_in->readingEnd()));
    m_in->closeReadingEnd(); // the message has its own
    feed();
}

bool CommandRun::giveTerminal()
{
    const int file = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
    m_in = std::make_unique<InputPipe>(file);
    char path[64] = {};
    if (grantpt(file) != 0 || unlockpt(file) != 0 || ptsname_r(file, path, sizeof path) != 0)
        return false;
    m_line = ::open(path, O_RDWR | O_NOCTTY | O_CLOEXEC);
    for (const char *stream : {"StandardInput", "StandardOutput", "StandardError"})
        m_plan.settings.append(setting(stream, QStringLiteral("tty")));
    m_plan.settings.append(setting("TTYPath", QString::fromLatin1(path)));
    m_out.readFrom(fcntl(file, F_DUPFD_CLOEXEC, 0));
    feed();
    return true;
}

void CommandRun::feed()
{
    connect(m_stream.get(), &rpc::Stream::received, m_in.get(), &InputPipe::take);
    connect(m_in.get(), &InputPipe::had, this, &CommandRun::want);
    want(kMostAhead);
}

void CommandRun::want(qint64 bytes)
{
    UnitRunNews news;
    news.wants = bytes;
    tell(news);
}

void CommandRun::started(const Result<QCborMap> &job)
{
    m_job.clear();
    if (!job)
        return fail(job.error());
    UnitRunNews news;
    news.unit = m_plan.timer.isEmpty() ? m_plan.service : m_plan.timer;
    const QString result = job->value(QLatin1String("result")).toString();
    if (!m_waits && result != QLatin1String("done"))
        return fail(
            {code::conflict,
             QStringLiteral("Job for %1 finished with result \"%2\".").arg(news.unit, result),
             {},
             nullptr});
    tell(news);
    if (m_waits)
        return look();
    finish();
}

/// Whether it has ended; asked again when something changes meanwhile.
void CommandRun::look()
{
    m_again = m_isLooking;
    if (std::exchange(m_isLooking, true))
        return;
    m_bus->properties(
        fleet::unitObjectPath(m_plan.service), QString(),
        [self = QPointer<CommandRun>(this)](const Result<QVariantMap> &properties) {
            if (!self)
                return;
            self->m_isLooking = false;
            if (!properties)
                return self->fail(properties.error());
            const QString state = properties->value(QStringLiteral("ActiveState")).toString();
            if (state == QLatin1String("inactive") || state == QLatin1String("failed"))
                self->end(*properties);
            else if (self->m_again)
                self->look();
        });
}

void CommandRun::end(const QVariantMap &properties)
{
    const auto number = [&properties](const char *name) {
        return properties.value(QLatin1String(name)).toULongLong();
    };
    m_out.readRest();
    m_err.readRest();
    UnitRunNews news;
    news.result = properties.value(QStringLiteral("Result")).toString();
    news.status = properties.value(QStringLiteral("ExecMainStatus")).toInt();
    const quint64 from = number("ExecMainStartTimestampMonotonic");
    const quint64 to = number("ExecMainExitTimestampMonotonic");
    news.ranUs = to > from ? qint64(to - from) : 0;
    const quint64 used = number("CPUUsageNSec");
    news.cpuUs = used == ~0ULL ? 0 : qint64(used / 1000);
    tell(news);
    finish();
}

void CommandRun::tell(const UnitRunNews &news)
{
    m_stream->write(compactJson(codec::toJson(news)) + '\n');
}

/// What was told is on its way; when it has gone, the stream is over, and so is this.
void CommandRun::finish()
{
    m_bus->disconnect(this);
    m_stream->end();
}

void CommandRun::fail(const Error &error)
{
    m_stream->abort(error);
    deleteLater();
}

void CommandRun::pace()
{
    const bool mayRead = m_stream->queued() < kMostQueued;
    m_out.setReading(mayRead);
    m_err.setReading(mayRead);
}

} // namespace qd::nodeunits
