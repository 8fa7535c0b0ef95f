// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_rows.h"

#include <QStringBuilder>
#include <simdjson.h>

namespace qd::models {
namespace {

/// A missing value or a syntax error passes through every lookup.
using ParsedJson = simdjson::simdjson_result<simdjson::dom::element>;

constexpr int kPodRowsPerPage = 1000;
constexpr QLatin1String
    kPodCellNames("Name,Ready,Status,Restarts,Age,IP,Node,Nominated Node,Readiness Gates,");
enum PodCell { kReadyCell = 1, kStatusCell, kRestartsCell, kIpCell = 5, kNodeCell, kGatesCell = 8 };

QString parsedString(const ParsedJson &json)
{
    std::string_view text;
    return json.get(text) || text == "<none>" ? QString() : QString::fromUtf8(QByteArrayView(text));
}

std::string parsedSource(const ParsedJson &json)
{
    return json.error() ? "null" : simdjson::minify(json.value_unsafe());
}

} // namespace

struct PodRows::RowText {
    ParsedJson cells;
    ParsedJson metadata;

    QString cell(PodCell index) const { return parsedString(cells.at(index)); }
};

PodRows::PodRows(const kubeclient::Client &client, const QString &ns, Handler onChange)
    : Informer(
          client, kube::resourceOf(kube::Kind::Pod),
          {.ns = ns, .asTable = true, .metadataOnly = true})
    , m_onChange(std::move(onChange))
{
}

Task<kubeclient::Listing> PodRows::fetch()
{
    ++m_listing;
    kubeclient::Listing listing;
    QString next;
    simdjson::dom::parser parser;
    do {
        const auto request = kubeclient::pageRequest(type(), m_query, kPodRowsPerPage, next);
        QD_CO_TRY_ASSIGN(body, co_await m_client.read(request));
        const ParsedJson page = parser.parse(body->constData(), size_t(body->size()));
        QString names;
        for (size_t column = 0; column <= kGatesCell; ++column)
            names += parsedString(page["columnDefinitions"].at(column)["name"]) + u',';
        simdjson::dom::array rows;
        if (names != kPodCellNames || page["rows"].get(rows))
            co_return fail(
                code::unsupported, QStringLiteral("The response is not a Table of pods"));
        for (const simdjson::dom::element row : rows)
            take({row["cells"], row["object"]["metadata"]}, false);
        if (std::exchange(next, parsedString(page["metadata"]["continue"])).isEmpty())
            listing.resourceVersion = parsedString(page["metadata"]["resourceVersion"]);
    } while (!next.isEmpty());
    dropUnlisted();
    co_return listing;
}

std::optional<Error> PodRows::applyEvents(const QByteArrayList &lines)
{
    simdjson::dom::parser parser;
    for (const QByteArray &line : lines) {
        const ParsedJson event = parser.parse(line.constData(), size_t(line.size()));
        const ParsedJson row = event["object"]["rows"].at(0);
        m_version = parsedString(row["object"]["metadata"]["resourceVersion"]);
        if (m_version.isEmpty()) {
            const QString message = parsedString(event["object"]["message"]);
            return fail(code::io, message.isEmpty() ? "Invalid watch event" : message).value();
        }
        take({row["cells"], row["object"]["metadata"]}, parsedString(event["type"]) == u"DELETED");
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
    std::erase_if(m_pods, [this](const auto &entry) {
        if (entry.second.listing != m_listing)
            m_onChange({.key = entry.first});
        return entry.second.listing != m_listing;
    });
}

void PodRows::take(const RowText &text, bool isDeleted)
{
    const auto shared = sharedPart(text);
    const QString key = u"Pod/" % shared->ns % u'/' % parsedString(text.metadata["name"]);
    if (isDeleted) {
        m_pods.erase(key);
        return m_onChange({.key = key});
    }
    const QString restarts = text.cell(kRestartsCell); // "3 (5m ago)"; a number before 1.22
    const auto entry = m_pods.try_emplace(m_pods.end(), key);
    entry->second = {
        {.key = entry->first,
         .shared = shared,
         .node = *m_nodeNames.insert(text.cell(kNodeCell)),
         .address = text.cell(kIpCell).toStdString(),
         .created =
             QDateTime::fromString(parsedString(text.metadata["creationTimestamp"]), Qt::ISODate),
         .restarts = restarts.isEmpty()
                         ? QByteArrayView(parsedSource(text.cells.at(kRestartsCell))).toInt()
                         : restarts.left(restarts.indexOf(u' ')).toInt()},
        QUuid::fromString(parsedString(text.metadata["uid"])),
        m_listing};
    m_onChange(entry->second.row);
}

std::shared_ptr<const SharedRow> PodRows::sharedPart(const RowText &text)
{
    if (m_shared.size() > m_sweepAt) {
        std::erase_if(m_shared, [](const auto &entry) { return entry.second.expired(); });
        m_sweepAt = m_shared.size() * 2;
    }
    const bool isUnscheduled = text.cell(kNodeCell).isEmpty();
    const std::string metadata = R"({"labels":)" + parsedSource(text.metadata["labels"]) +
                                 R"(,"ownerReferences":)" +
                                 parsedSource(text.metadata["ownerReferences"]) + '}';
    std::string source = metadata + parsedSource(text.metadata["namespace"]) + char(isUnscheduled);
    for (const PodCell index : {kReadyCell, kStatusCell, kGatesCell})
        source += parsedSource(text.cells.at(index));
    auto &known = m_shared[source];
    if (!known.expired())
        return known.lock();
    const auto isComplete = [](const QString &ratio) {
        return ratio.section(u'/', 0, 0) == ratio.section(u'/', 1);
    };
    const auto row = std::make_shared<SharedRow>();
    row->kind = QStringLiteral("Pod");
    row->ns = parsedString(text.metadata["namespace"]);
    row->state = text.cell(kStatusCell);
    row->ready = text.cell(kReadyCell);
    row->tone = ObjectSummary::podTone(
        row->state, isComplete(row->ready) && isComplete(text.cell(kGatesCell)), isUnscheduled);
    row->metadata = QByteArray::fromStdString(metadata);
    row->labelMap =
        kube::stringMapAt(kube::parseJsonObject(row->metadata).value_or(QJsonObject()), "labels");
    row->labels = ObjectSummary::labelLines(row->labelMap);
    known = row;
    return row;
}

QJsonObject PodRows::outline(const QString &key) const
{
    const auto pod = m_pods.find(key);
    if (pod == m_pods.end())
        return {};
    const ListedRow &row = pod->second.row;
    QJsonObject metadata = kube::parseJsonObject(row.shared->metadata).value_or(QJsonObject());
    metadata["name"] = row.name().toString();
    metadata["namespace"] = row.shared->ns;
    metadata["uid"] = pod->second.uid.toString(QUuid::WithoutBraces);
    return {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"$outline", true}};
}

} // namespace qd::models
