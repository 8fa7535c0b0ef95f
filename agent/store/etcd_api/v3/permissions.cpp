// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/permissions.h"

#include <algorithm>

namespace qd::etcd::v3 {

using auth::Access;

namespace {

struct AccessCollector {
    KeyAccesses out;

    void write(const QByteArray &key, const QByteArray &rangeEnd, bool returnsPrevious)
    {
        out.push_back(KeyAccess::of(key, rangeEnd, Access::Write));
        if (returnsPrevious)
            out.push_back(KeyAccess::of(key, rangeEnd, Access::Read));
    }
    void operator()(const kv::RangeRequest &range)
    {
        out.push_back(KeyAccess::of(range.key, range.rangeEnd, Access::Read));
    }
    void operator()(const kv::PutRequest &put) { write(put.key, {}, put.prevKv); }
    void operator()(const kv::DeleteRangeRequest &range)
    {
        write(range.key, range.rangeEnd, range.prevKv);
    }
    void operator()(const kv::TxnRequest &txn)
    {
        for (const kv::Compare &compare : txn.compare)
            out.push_back(KeyAccess::of(compare.key, compare.rangeEnd, Access::Read));
        for (const auto *branch : {&txn.success, &txn.failure}) {
            for (const kv::RequestOp &operation : *branch) {
                visit(operation.range);
                visit(operation.put);
                visit(operation.deleteRange);
                visit(operation.txn);
            }
        }
    }
    void operator()(const auto &) {}
    void visit(const auto &nullable)
    {
        if (nullable)
            (*this)(std::as_const(*nullable));
    }
};

KeyAccess rangeOfPattern(const QByteArray &pattern, Access access)
{
    if (!pattern.endsWith('*'))
        return KeyAccess::of(pattern, {}, access);
    QByteArray end = pattern.chopped(1);
    if (!end.isEmpty())
        end.back() = char(uchar(end.back()) + 1); // UTF-8 has no byte 0xff
    return {pattern.chopped(1), end, access};
}

} // namespace

KeyAccess KeyAccess::of(const QByteArray &key, const QByteArray &rangeEnd, Access access)
{
    if (rangeEnd.size() == 1 && rangeEnd[0] == '\0')
        return {key, {}, access};
    return {key, rangeEnd > key ? rangeEnd : QByteArray(key + '\0'), access};
}

KeyAccesses accessesOf(const kv::Request &request)
{
    AccessCollector collector;
    std::visit(collector, request);
    return std::move(collector.out);
}

KeyAccesses grantsOf(const QList<auth::Role> &roles)
{
    KeyAccesses out;
    for (const auth::Role &role : roles) {
        for (const Access access : {Access::Read, Access::Write}) {
            const auto &own =
                access == Access::Read ? role.permissions.read : role.permissions.write;
            const QStringList patterns = role.name == auth::kRoot ? QStringList{QStringLiteral("*")}
                                                                  : own.value_or(QStringList());
            for (const QString &pattern : patterns)
                out.push_back(rangeOfPattern(pattern.toUtf8(), access));
        }
    }
    std::sort(
        out.begin(), out.end(), [](const auto &a, const auto &b) { return a.begin < b.begin; });
    return out;
}

bool covers(const KeyAccesses &grants, const KeyAccess &wanted)
{
    const QByteArray *uncovered = &wanted.begin;
    for (const KeyAccess &grant : grants) {
        if (grant.access != wanted.access || grant.begin > *uncovered)
            continue;
        if (grant.end.isEmpty() || (!wanted.end.isEmpty() && grant.end >= wanted.end))
            return true;
        if (grant.end > *uncovered)
            uncovered = &grant.end;
    }
    return false;
}

} // namespace qd::etcd::v3
