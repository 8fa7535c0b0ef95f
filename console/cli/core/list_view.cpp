// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/list_view.h"

#include "console/cli/core/container_options.h"
#include "console/cli/core/row_filter.h"
#include "console/cli/core/stale_output.h"
#include "shared/base/terminal_filter.h"

#include <QJsonDocument>
#include <QTimer>

namespace qd::cli {
namespace {

constexpr int kWatchIntervalMs = 1000;

/// A list command prints one Table, or with --json one object.
bool isListCommand(const Applet &applet)
{
    static const QStringList verbs{"list",         "ls",          "list-units", "list-timers",
                                   "list-sockets", "list-mounts", "list-jobs",  "list-unit-files",
                                   "groups",       "instances"};
    return verbs.contains(applet.words.last());
}

class ListView : public QObject {
public:
    ListView(Invocation &run, session::Client *client, RowFilter filter)
        : m_run(run)
        , m_client(client)
        , m_filter(std::move(filter))
        , m_isWatch(run.values().has("watch"))
        , m_capture(
              [this](const QByteArray &bytes) { m_frame.out += bytes; },
              [this](const QByteArray &bytes) { m_frame.err += bytes; }, run.out().isTerminal())
    {
        m_capture.rowFilter = [this](const QStringList &headings, const QStringList &cells) {
            if (cells.isEmpty())
                m_filterResult = m_filter.checkColumns(headings);
            return m_filter.matches(headings, cells);
        };
        if (m_isWatch)
            run.onInterrupt([&run] { run.finish(); });
        refresh();
    }

private:
    struct Frame {
        QByteArray out;
        QByteArray err;
        bool operator==(const Frame &) const = default;
    };

    void refresh()
    {
        m_pass.reset();
        m_frame = {};
        if (m_client && m_client->state() != session::Client::State::Connected) {
            m_capture.error("The connection to the cluster was lost");
            return finishPass(exit_status::cannotReach);
        }
        const CommandLine line{.applet = &m_run.applet(), .values = m_run.values()};
        m_pass = std::make_unique<Invocation>(line, m_capture, m_client);
        // Queued, because an applet may still print after it has called finish().
        connect(
            m_pass.get(), &Invocation::finished, this, &ListView::finishPass, Qt::QueuedConnection);
        runWithStaleness(*m_pass);
    }

    /// Returns the document without its revision, which changes with every write to the store.
    QByteArray filterJson()
    {
        QJsonObject document = QJsonDocument::fromJson(m_frame.out).object();
        const auto items = m_filter.select(document.value("items").toArray());
        if (!items) {
            m_filterResult = fail(items.error());
            return {};
        }
        if (document.contains("items"))
            document.insert("items", *items);
        else if (m_run.values().has("filter"))
            m_filterResult =
                fail(code::badInput, "This command cannot combine --filter and --json");
        m_frame.out = m_isWatch ? QJsonDocument(document).toJson(QJsonDocument::Compact) + '\n'
                                : QJsonDocument(document).toJson();
        document.remove("revision");
        return QJsonDocument(document).toJson(QJsonDocument::Compact);
    }

    void finishPass(int status)
    {
        m_pass.reset();
        if (m_run.isOver())
            return;
        const bool isJson = m_run.json() && status == exit_status::done;
        const Frame content{isJson ? filterJson() : m_frame.out, m_frame.err};
        if (!m_filterResult)
            return m_run.wrongUsage(m_filterResult.error().message);
        const bool isLast = !m_isWatch || (!m_shown && status != exit_status::done);
        if (content != m_shown)
            show(isLast);
        m_shown = content;
        finishIfOutputFailed(m_run);
        if (isLast)
            m_run.finish(status);
        else
            QTimer::singleShot(kWatchIntervalMs, this, &ListView::refresh);
    }

    void show(bool isLast)
    {
        Output &out = m_run.out();
        if (!isLast && !m_run.json() && out.isTerminal())
            out.bytes(trustedEscape() + QByteArray("[H") + trustedEscape() + "[2J");
        else if (m_shown && !m_run.json())
            out.line({});
        out.errorBytes(m_frame.err);
        out.bytes(m_frame.out);
    }

    Invocation &m_run;
    session::Client *m_client;
    RowFilter m_filter;
    Result<void> m_filterResult;
    bool m_isWatch;
    Frame m_frame;
    std::optional<Frame> m_shown;
    Output m_capture;
    std::unique_ptr<Invocation> m_pass;
};

} // namespace

QList<Applet> withListOptions(QList<Applet> applets)
{
    for (Applet &applet : applets) {
        if (!isListCommand(applet))
            continue;
        applet.options.append(
            {"filter", "TERM",
             "only rows that match TEXT, FIELD=VALUE or FIELD~REGEX; negate with !TEXT, != or !~"});
        applet.options.append({"watch", {}, "print the list again whenever it changes", u'w'});
    }
    return applets;
}

bool usesListOptions(const CommandLine &line)
{
    return isListCommand(*line.applet) && (line.values.has("filter") || line.values.has("watch"));
}

void runListView(Invocation &run, session::Client *client)
{
    const auto filter = RowFilter::parse(run.values().all("filter"));
    if (!filter)
        return run.wrongUsage(filter.error().message);
    run.keep(std::make_unique<ListView>(run, client, *filter));
}

} // namespace qd::cli
