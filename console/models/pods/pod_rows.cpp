// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_rows.h"

#include "shared/async/async.h"

namespace qd::models {
namespace {

constexpr int kPodRowsPerPage = 1000;

} // namespace

PodRows::PodRows(const kubeclient::Client &client, const QString &ns, Handler onChange)
    : Informer(
          client, kube::resourceOf(kube::Kind::Pod),
          {.ns = ns, .asTable = true, .metadataOnly = true})
    , m_onChange(std::move(onChange))
{
}

/// Sends the request at once, not when the task is awaited. Cancels the previous one.
Task<QByteArray> PodRows::requestPage(const QString &token)
{
    const auto body = std::make_shared<QPromise<Result<QByteArray>>>();
    body->start();
    m_pageRequest.cancel();
    m_pageRequest = m_client.read(kubeclient::pageRequest(type(), m_query, kPodRowsPerPage, token))
                        .spawn(this, [body](const Result<QByteArray> &response) {
                            body->addResult(response);
                            body->finish();
                        });
    return fromFuture(body->future());
}

/// The next page is in flight while a worker parses this one.
Task<kubeclient::Listing> PodRows::fetch()
{
    ++m_listing;
    kubeclient::Listing listing;
    std::optional<Task<QByteArray>> response = requestPage({});
    for (bool isFirst = true; response; isFirst = false) {
        QD_CO_TRY_ASSIGN(body, co_await *response);
        response.reset();
        auto parsing =
            inWorker(*QThreadPool::globalInstance(), &PodTableReader::readPage, m_reader, *body);
        const QString guess = PodTableReader::guessNext(*body);
        if (!guess.isEmpty())
            response.emplace(requestPage(guess));
        const auto page = co_await parsing;
        if (!page || page->next != guess) {
            response.reset();
            m_pageRequest.cancel();
        }
        QD_CO_TRY(page);
        if (!response && !page->next.isEmpty())
            response.emplace(requestPage(page->next));
        for (const ListedRow &row : page->rows)
            take(row);
        if (isFirst)
            listing.resourceVersion = page->resourceVersion;
    }
    m_reader->shrink();
    dropUnlisted();
    co_return listing;
}

std::optional<Error> PodRows::applyEvents(const QByteArrayList &lines)
{
    for (const QByteArray &line : lines) {
        const auto event = m_reader->readEvent(line);
        m_version = event ? event->resourceVersion : QString();
        if (!event)
            return event.error();
        if (event->isDeleted) {
            m_pods.erase(Pod{event->row});
            m_onChange(event->row, true);
        } else {
            take(event->row);
        }
    }
    return std::nullopt;
}

void PodRows::clear()
{
    ++m_listing;
    dropUnlisted();
}

void PodRows::dropUnlisted()
{
    std::erase_if(m_pods, [this](const Pod &pod) {
        if (pod.listing != m_listing)
            m_onChange(pod.row, true);
        return pod.listing != m_listing;
    });
}

void PodRows::take(const ListedRow &row)
{
    const auto pod = m_pods.insert(m_pods.end(), Pod{row}); // a listing is in order
    pod->row = row;
    pod->listing = m_listing;
    m_onChange(row, false);
}

ListedRow PodRows::row(const QString &key) const
{
    const auto pod = m_pods.find(key.toStdString());
    return pod == m_pods.end() ? ListedRow() : pod->row;
}

QJsonObject PodRows::outline(const QString &key) const
{
    const ListedRow pod = row(key);
    if (pod.isNull())
        return {};
    QJsonObject metadata = kube::parseJsonObject(pod.shared().metadata).value_or(QJsonObject());
    metadata["name"] = ListedRow::toText(pod.name());
    metadata["namespace"] = pod.shared().ns;
    metadata["uid"] = pod.uid().toString(QUuid::WithoutBraces);
    return {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"$outline", true}};
}

} // namespace qd::models
