// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/journal/journal_methods.h"

#include "agent/journal/journal_feed.h"
#include "agent/journal/journal_lists.h"
#include "agent/units/journal/journal_calls.h"
#include "shared/base/clock.h"
#include "shared/codec/codec.h"

namespace qd::control {

namespace {

/// The next piece is read when no more than this waits for its reader.
constexpr qsizetype kFillBelow = 256 * 1024;

} // namespace

/// One call of journal.read: a journal that is read piece by piece, as its reader takes them.
class JournalMethods::Log : public QObject {
public:
    Log(rpc::CallPtr call, JournalFeed *feed)
        : m_call(std::move(call))
        , m_feed(feed)
    {
        connect(feed, &JournalFeed::opened, this, &Log::opened);
        connect(feed, &JournalFeed::piece, this, [this](const QByteArray &bytes) {
            m_asked = false;
            m_stream->write(bytes);
            more();
        });
        connect(feed, &JournalFeed::over, this, [this](const QByteArray &bytes) {
            m_stream->write(bytes);
            m_stream->end();
        });
    }
    ~Log() override
    {
        // In its own thread: it may be reading now.
        QMetaObject::invokeMethod(m_feed, &QObject::deleteLater, Qt::QueuedConnection);
    }
    std::function<void()> whenOver;

private:
    void opened(const Error &error)
    {
        if (!error.code.isEmpty())
            m_call->reply(fail(error));
        else
            m_stream = m_call->stream();
        m_call.reset();
        if (!m_stream) {
            whenOver();
            return;
        }
        connect(m_stream.get(), &rpc::Stream::drained, this, &Log::more);
        connect(m_stream.get(), &rpc::Stream::ended, this, [this] { whenOver(); });
        more();
    }

    void more()
    {
        if (m_asked || m_stream->isOver() || m_stream->queued() > kFillBelow)
            return;
        m_asked = true;
        QMetaObject::invokeMethod(m_feed, &JournalFeed::more, Qt::QueuedConnection);
    }

    rpc::CallPtr m_call; ///< until it is answered
    std::shared_ptr<rpc::Stream> m_stream;
    JournalFeed *const m_feed; ///< in the thread of journals, whose end it does not outlive
    bool m_asked = false;      ///< for a piece that has not come yet
};

JournalMethods::JournalMethods(QString folder, QObject *parent)
    : QObject(parent)
    , m_folder(std::move(folder))
    , m_desk(new QObject)
{
    m_thread.setObjectName(QStringLiteral("journals"));
    m_desk->moveToThread(&m_thread);
    connect(&m_thread, &QThread::finished, m_desk, &QObject::deleteLater);
    m_thread.start();
}

JournalMethods::~JournalMethods()
{
    m_open.clear();
    m_thread.quit();
    m_thread.wait();
}

void JournalMethods::addTo(rpc::Methods &methods)
{
    using security::Role;
    methods.add(QStringLiteral("journal.read"), Role::Viewer, [this](const rpc::CallPtr &call) {
        read(call);
    });
    methods.add(QStringLiteral("journal.boots"), Role::Viewer, [this](const rpc::CallPtr &call) {
        ask(call, [folder = m_folder]() -> Answer {
            const auto boots = journal::boots(folder);
            if (!boots)
                return fail(boots.error());
            return QCborMap{{QStringLiteral("items"), codec::listToCbor(*boots)}};
        });
    });
    methods.add(QStringLiteral("journal.usage"), Role::Viewer, [this](const rpc::CallPtr &call) {
        ask(call, [folder = m_folder]() -> Answer {
            const auto bytes = journal::usage(folder);
            if (!bytes)
                return fail(bytes.error());
            return QCborMap{{QStringLiteral("bytes"), qint64(*bytes)}};
        });
    });
    methods.add(QStringLiteral("journal.vacuum"), Role::Operator, [this](const rpc::CallPtr &call) {
        vacuum(call);
    });
    methods.add(QStringLiteral("journal.values"), Role::Viewer, [this](const rpc::CallPtr &call) {
        const QString field = call->params().value(QLatin1String("field")).toString();
        ask(call, [folder = m_folder, field]() -> Answer {
            const auto values = journal::values(folder, field.toLatin1());
            if (!values)
                return fail(values.error());
            QCborArray items;
            for (const QByteArray &value : values->items)
                items.append(value);
            return QCborMap{
                {QStringLiteral("items"), items}, {QStringLiteral("more"), values->more}};
        });
    });
}

void JournalMethods::vacuum(const rpc::CallPtr &call)
{
    const auto number = [&call](const char *name) {
        return call->params().value(QLatin1String(name)).toInteger();
    };
    journal::Keep keep;
    if (const qint64 size = number("size"); size > 0)
        keep.bytes = quint64(size);
    keep.files = quint64(qMax(qint64(0), number("files")));
    if (const qint64 age = number("age"); age > 0)
        keep.newerThanUs = SystemClock().wallUs() - age;
    const auto clear = [this, call, keep] {
        ask(call, [folder = m_folder, keep]() -> Answer {
            const journal::Vacuumed gone = journal::vacuum(folder, keep);
            return QCborMap{
                {QStringLiteral("files"), QCborArray::fromStringList(gone.files)},
                {QStringLiteral("bytes"), qint64(gone.bytes)}};
        });
    };
    if (!call->params().value(QLatin1String("rotate")).toBool())
        return clear();
    askJournal(QStringLiteral("Rotate"), this, [call, clear](const Result<void> &rotated) {
        if (rotated)
            clear();
        else
            call->reply(fail(rotated.error()));
    });
}

void JournalMethods::ask(const rpc::CallPtr &call, const std::function<Answer()> &question)
{
    const int number = m_nextAsked++;
    m_asked.insert(number, call); // calls live and end in this thread
    QMetaObject::invokeMethod(
        m_desk,
        [this, number, question] {
            const Answer answer = question();
            QMetaObject::invokeMethod(
                this, [this, number, answer] { m_asked.take(number)->reply(answer); },
                Qt::QueuedConnection);
        },
        Qt::QueuedConnection);
}

void JournalMethods::read(const rpc::CallPtr &call)
{
    const auto query =
        codec::fromCbor<JournalQuery>(call->params().value(QLatin1String("query")).toMap());
    if (!query) {
        call->reply(fail(query.error()));
        return;
    }
    auto *const feed = new JournalFeed(m_folder, *query);
    feed->moveToThread(&m_thread);
    connect(&m_thread, &QThread::finished, feed, &QObject::deleteLater);
    auto log = std::make_unique<Log>(call, feed);
    log->whenOver = [this, it = log.get()] { forget(it); };
    m_open.push_back(std::move(log));
    QMetaObject::invokeMethod(feed, &JournalFeed::open, Qt::QueuedConnection);
}

/// Not at once: this may run inside a signal of the stream.
void JournalMethods::forget(Log *log)
{
    QMetaObject::invokeMethod(
        this,
        [this, log] { std::erase_if(m_open, [log](const auto &one) { return one.get() == log; }); },
        Qt::QueuedConnection);
}

} // namespace qd::control
