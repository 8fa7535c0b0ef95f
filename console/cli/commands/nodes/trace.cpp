// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/container_options.h"
#include "console/cli/core/workload_output.h"
#include "shared/base/terminal_filter.h"
#include "shared/os/text_file.h"
#include "shared/protocol/tracing/report.h"

namespace qd::cli {
namespace {

constexpr QLatin1StringView kSpyUsers("spy_users");

/// Prints frames in the form that the options select.
class TracePrinter {
public:
    explicit TracePrinter(Invocation &run)
        : m_run(run)
        , m_withContainers(run.values().has("print"))
        , m_isSpy(run.values().text("chisel") == kSpyUsers)
    {
        for (const tracing::Chisel &chisel : tracing::chisels()) {
            if (run.values().text("chisel") == QLatin1StringView(chisel.name))
                m_chisel = &chisel;
        }
    }

    QStringList sources() const
    {
        if (m_chisel)
            return {m_chisel->source};
        return m_isSpy ? QStringList{"commands"} : QStringList{"commands", "files"};
    }

    /// Fails the run if the frame cannot have what is to be printed.
    void take(const api::TraceFrame &frame)
    {
        const QString source = sources().first();
        if (!frame.sources.contains(source))
            return m_run.fail({code::badInput, "The trace was recorded without " + source});
        if (frame.unavailable.contains(source))
            return m_run.fail({code::unsupported, frame.unavailable.value(source)});
        if (frame.lost > 0)
            m_run.out().error(QStringLiteral("%1 records were dropped").arg(frame.lost));
        if (m_chisel && frame.intervalMs > 0) {
            if (!m_ranking)
                m_ranking.emplace(*m_chisel, m_withContainers);
            m_ranking->add(frame);
        }
        for (const api::TraceRecord &record : frame.records) {
            if (!m_chisel && !m_run.isOver() && tracing::isEvent(record))
                printEvent(record);
        }
    }

    /// Prints the samples since the last table, if there are any.
    void printTable(bool clearsScreen)
    {
        if (!m_ranking || m_run.isOver())
            return;
        if (m_run.json())
            m_run.out().jsonLine(m_ranking->json());
        else if (clearsScreen && m_run.out().isTerminal())
            m_run.out().bytes(trustedEscape() + "[H" + trustedEscape() + "[2J");
        if (!m_run.json())
            m_run.out().line(m_ranking->lines().join(u'\n'));
        m_ranking.reset();
        count();
    }

private:
    void printEvent(const api::TraceRecord &event)
    {
        if (m_isSpy && tracing::commandOf(event).isEmpty())
            return;
        if (m_run.json())
            m_run.out().jsonLine(api::jsonOf(api::toMap(event)));
        else
            m_run.out().line(
                m_isSpy ? tracing::commandLine(event, m_withContainers)
                        : tracing::eventLine(m_printed + 1, event, m_withContainers));
        count();
    }

    void count()
    {
        if (++m_printed == m_run.values().number("count", 0))
            m_run.finish();
        else
            finishIfOutputFailed(m_run);
    }

    Invocation &m_run;
    const bool m_withContainers;
    const bool m_isSpy;
    const tracing::Chisel *m_chisel = nullptr;
    std::optional<tracing::Ranking> m_ranking;
    qint64 m_printed = 0;
};

Result<void> appendFrame(QFile &file, const api::TraceFrame &frame)
{
    const QByteArray line = api::toJsonLine(frame);
    if (file.pos() + line.size() > tracing::kMaxTraceFileBytes)
        return fail(sizeLimitError(tracing::kMaxTraceFileBytes).during("The trace file is full"));
    // Command lines can contain secrets.
    if (!file.isOpen() && file.open(QIODevice::WriteOnly | QIODevice::Unbuffered) &&
        !file.isSequential())
        file.setPermissions(QFile::ReadOwner | QFile::WriteOwner);
    if (!file.isOpen() || file.write(line) != line.size())
        return fail(
            code::io,
            QStringLiteral("Cannot write %1: %2").arg(file.fileName(), file.errorString()));
    return {};
}

void traceLive(Invocation &run)
{
    const Values &values = run.values();
    auto *const printer = run.keep(std::make_unique<TracePrinter>(run));
    auto *const file = run.keep(std::make_unique<QFile>(values.text("write")));
    const api::TraceRequest request{
        values.text("node"), values.all("FILTER").join(u' '),
        values.has("write") && !values.has("chisel") ? tracing::allSources() : printer->sources()};
    if (const auto filter = tracing::parseFilter(request.filter); !filter)
        return run.wrongUsage(filter.error().text());
    const auto take = [&run, printer, file, isFirst = true](const QJsonObject &line) mutable {
        const auto frame = tracing::decodeFrame(QCborMap::fromJsonObject(line));
        if (!frame)
            return run.fail(frame.error());
        if (run.values().has("write")) {
            if (const auto written = appendFrame(*file, *frame); !written)
                return run.fail(written.error());
        }
        printer->take(*frame);
        if (std::exchange(isFirst, false) && !run.isOver())
            run.out().note("Tracing " + visible(frame->node) + ". Press Ctrl+C to stop.");
        printer->printTable(true);
    };
    followLines(
        run, session::openStream(run.client(), api::kTraceCapture, request), std::move(take));
}

void readTrace(Invocation &run)
{
    const auto filter = tracing::parseFilter(run.values().all("FILTER").join(u' '));
    if (!filter)
        return run.wrongUsage(filter.error().text());
    const QString path = run.values().text("FILE");
    const auto bytes = readFileBytes(path, tracing::kMaxTraceFileBytes);
    if (!bytes)
        return run.fail(bytes.error());
    auto frames = tracing::decodeTraceFile(*bytes);
    if (!frames)
        return run.fail(frames.error().during("Cannot read " + path));
    TracePrinter printer(run);
    for (api::TraceFrame &frame : *frames) {
        frame.records.removeIf(std::not_fn(*filter));
        if (!run.isOver())
            printer.take(frame);
    }
    printer.printTable(false);
    run.finish();
}

Applet traceApplet(const QString &verb, const QString &summary)
{
    QStringList chisels{kSpyUsers};
    for (const tracing::Chisel &chisel : tracing::chisels())
        chisels.append(chisel.name);
    Applet applet;
    applet.words = QStringList{"trace", verb};
    applet.summary = summary;
    applet.details = "Without --chisel, prints the events execve, chdir and open.\nChisels: " +
                     chisels.join(", ") +
                     ".\nFilter fields: " + tracing::filterFields().mid(0, 8).join(", ") + ",\n" +
                     tracing::filterFields().mid(8).join(", ") + u'.';
    applet.arguments = {{"FILTER", "such as container.name=web", Argument::Count::Any}};
    applet.options = {
        {"chisel", "NAME", "print a ranking, or the commands (spy_users)", u'c', chisels},
        {"print", "FORMAT", "c or container: add the container's name and PID", u'p',
         QStringList{"c", "container"}},
        {"count", "N", "stop after N events or tables", u'n', {}, true}};
    return applet;
}

} // namespace

QD_COMMAND(610)
QList<Applet> traceApplets()
{
    Applet live = traceApplet("live", "Trace the processes of a node and its containers.");
    live.options += QList<Option>{
        singleOption("node", "NAME", "the node to trace (default: the connected one)"),
        singleOption("write", "FILE", "also save the trace to FILE", u'w')};
    live.examples = QStringList{
        "qdctl trace live -pc -c topprocs_cpu container.name=web",
        "qdctl trace live --node node-2 -w web.trace container.name=web"};
    live.run = traceLive;
    Applet read = traceApplet("read", "Print a saved trace.");
    read.arguments.prepend({"FILE", "a file from qdctl trace live --write, or from the console"});
    read.examples = QStringList{"qdctl trace read web.trace -pc -c spy_users"};
    read.needsCluster = false;
    read.run = readTrace;
    return {live, read};
}

} // namespace qd::cli
