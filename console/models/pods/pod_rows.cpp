// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_rows.h"

#include <QStringBuilder>
#include <simdjson.h>

namespace qd::models {
namespace {

/// A missing value or a syntax error passes through every lookup.
using ParsedJson = simdjson::simdjson_result<simdjson::dom::element>;

constexpr int kPodRowsPerPage = 1000;
constexpr size_t kTypicalIdentityBytes = 512;
constexpr QLatin1String
    kPodCellNames("Name,Ready,Status,Restarts,Age,IP,Node,Nominated Node,Readiness Gates,");
enum PodCell { kReadyCell = 1, kStatusCell, kRestartsCell, kIpCell = 5, kNodeCell, kGatesCell = 8 };

const char *parsedText(const ParsedJson &json)
{
    const char *text = "";
    return json.get(text) || strcmp(text, "<none>") == 0 ? "" : text;
}

std::string parsedSource(const ParsedJson &json)
{
    return json.error() ? "null" : simdjson::minify(json.value_unsafe());
}

/// Appends bytes that identify the value, in a fraction of the time that formatting it takes.
void appendIdentity(std::string &out, const ParsedJson &json)
{
    std::string_view text;
    simdjson::dom::object object;
    simdjson::dom::array array;
    bool flag = false;
    if (!json.get(text)) {
        out.append(text);
    } else if (!json.get(object)) {
        for (auto [key, value] : object) {
            out.append(key).push_back('\0');
            appendIdentity(out, simdjson::dom::element(value));
        }
    } else if (!json.get(array)) {
        for (const simdjson::dom::element value : array)
            appendIdentity(out, simdjson::dom::element(value));
    } else if (!json.get(flag)) {
        out.push_back(flag ? 't' : 'f');
    }
    out.push_back('\0');
}

} // namespace

struct PodRows::RowText {
    ParsedJson cells;
    ParsedJson metadata;

    const char *cell(PodCell index) const { return parsedText(cells.at(index)); }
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
            names += QString(parsedText(page["columnDefinitions"].at(column)["name"])) + u',';
        simdjson::dom::array rows;
        const bool isOld = page["rows"].at(0)["cells"].at(kRestartsCell).is_number(); // before 1.22
        if (names != kPodCellNames || isOld || page["rows"].get(rows))
            co_return fail(code::unsupported, QStringLiteral("Not a Table of pods"));
        for (const simdjson::dom::element row : rows)
            take({row["cells"], row["object"]["metadata"]}, false);
        if (std::exchange(next, parsedText(page["metadata"]["continue"])).isEmpty())
            listing.resourceVersion = parsedText(page["metadata"]["resourceVersion"]);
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
        m_version = parsedText(row["object"]["metadata"]["resourceVersion"]);
        if (m_version.isEmpty()) {
            const QString message = parsedText(event["object"]["message"]);
            return fail(code::io, message.isEmpty() ? "Invalid watch event" : message).value();
        }
        take(
            {row["cells"], row["object"]["metadata"]},
            parsedText(event["type"]) == QString("DELETED"));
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
    const QString key = u"Pod/" % shared->ns % u'/' % QString(parsedText(text.metadata["name"]));
    if (isDeleted) {
        m_pods.erase(key);
        return m_onChange({.key = key});
    }
    std::tm created{}; // QDateTime's parser is too slow
    strptime(parsedText(text.metadata["creationTimestamp"]), "%FT%TZ", &created);
    const auto entry = m_pods.try_emplace(m_pods.end(), key);
    entry->second = {
        {.key = entry->first,
         .shared = shared,
         .node = *m_nodeNames.insert(text.cell(kNodeCell)),
         .address = text.cell(kIpCell),
         .created = QDateTime::fromSecsSinceEpoch(timegm(&created), Qt::UTC),
         .restarts = strtol(text.cell(kRestartsCell), nullptr, 10)}, // "3 (5m ago)"
        QUuid::fromString(QLatin1String(parsedText(text.metadata["uid"]))),
        m_listing};
    m_onChange(entry->second.row);
}

std::shared_ptr<const SharedRow> PodRows::sharedPart(const RowText &text)
{
    if (m_shared.size() > m_sweepAt) {
        std::erase_if(m_shared, [](const auto &entry) { return entry.second.expired(); });
        m_sweepAt = m_shared.size() * 2;
    }
    const bool isUnscheduled = *text.cell(kNodeCell) == '\0';
    std::string source(1, char(isUnscheduled));
    source.reserve(kTypicalIdentityBytes);
    for (const char *field : {"labels", "ownerReferences", "namespace"})
        appendIdentity(source, text.metadata[field]);
    for (const PodCell index : {kReadyCell, kStatusCell, kGatesCell})
        source.append(text.cell(index)).push_back('\0');
    auto &known = m_shared[source];
    if (!known.expired())
        return known.lock();
    const auto isComplete = [](const QString &ratio) {
        return ratio.section(u'/', 0, 0) == ratio.section(u'/', 1);
    };
    const auto row = std::make_shared<SharedRow>();
    row->kind = QStringLiteral("Pod");
    row->ns = parsedText(text.metadata["namespace"]);
    row->state = text.cell(kStatusCell);
    row->ready = text.cell(kReadyCell);
    row->tone = ObjectSummary::podTone(
        row->state, isComplete(row->ready) && isComplete(text.cell(kGatesCell)), isUnscheduled);
    row->metadata = QByteArray::fromStdString(
        R"({"labels":)" + parsedSource(text.metadata["labels"]) + R"(,"ownerReferences":)" +
        parsedSource(text.metadata["ownerReferences"]) + '}');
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
