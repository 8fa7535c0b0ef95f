// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/journal/journal_methods.h"

#include "agent/host/journal/journal_feed.h"
#include "agent/host/journal/journal_lists.h"
#include "agent/units/journal/journal_calls.h"
#include "shared/base/clock.h"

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

JournalMethods::JournalMethods(QString folder, QString writerSocket, QObject *parent)
    : QObject(parent)
    , m_folder(std::move(folder))
    , m_writerSocket(std::move(writerSocket))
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

template <class Request, class Reply, class Query>
void JournalMethods::ask(const rpc::TypedCall<Request, Reply> &call, Query query)
{
    ask(call.raw(), [folder = m_folder, query]() -> Answer {
        const Result<Reply> reply = query(folder);
        return reply.map(api::toMap<Reply>);
    });
}

void JournalMethods::addTo(rpc::Methods &methods)
{
    rpc::serve(methods, api::kJournalRead, this, &JournalMethods::read);
    rpc::serve(methods, api::kJournalVacuum, this, &JournalMethods::vacuum);
    rpc::serve(methods, api::kJournalBoots, [this](const auto &call) {
        ask(call, [](const QString &folder) {
            return journal::boots(folder).map(
                [](const auto &boots) { return api::Items<JournalBoot>{boots}; });
        });
    });
    rpc::serve(methods, api::kJournalUsage, [this](const auto &call) {
        ask(call, [](const QString &folder) {
            return journal::usage(folder).map(
                [](auto bytes) { return api::JournalUsage{qint64(bytes)}; });
        });
    });
    rpc::serve(methods, api::kJournalValues, [this](const auto &call) {
        ask(call, [field = call->field.toLatin1()](const QString &folder) {
            return journal::values(folder, field).map([](const auto &values) {
                return api::JournalValues{values.items, values.more};
            });
        });
    });
}

void JournalMethods::vacuum(const rpc::CallOf<api::kJournalVacuum> &call)
{
    journal::Keep keep;
    if (const qint64 size = call->size; size > 0)
        keep.bytes = quint64(size);
    keep.files = quint64(qMax(qint64(0), call->files));
    if (const qint64 age = call->age; age > 0)
        keep.newerThanUs = SystemClock().wallUs() - age;
    const auto clear = [this, call, keep] {
        ask(call, [keep](const QString &folder) {
            const journal::Vacuumed gone = journal::vacuum(folder, keep);
            return api::RemovedJournals{gone.files, qint64(gone.bytes)};
        });
    };
    if (!call->rotate)
        return clear();
    askJournal(
        m_writerSocket, QStringLiteral("Rotate"), this, [call, clear](const Result<void> &rotated) {
            if (rotated)
                clear();
            else
                call.reply(fail(rotated.error()));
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

void JournalMethods::read(const rpc::CallOf<api::kJournalRead> &call)
{
    auto *const feed = new JournalFeed(m_folder, call->query);
    feed->moveToThread(&m_thread);
    connect(&m_thread, &QThread::finished, feed, &QObject::deleteLater);
    auto log = std::make_unique<Log>(call.raw(), feed);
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
