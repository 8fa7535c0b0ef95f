// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/patch.h"
#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/status.h"

#include <algorithm>
#include <optional>

namespace qd::kube::schema {
namespace {

enum class Edit { Add, Replace, Remove };

/// An edit shifts the later elements of each list and object on its path.
constexpr qsizetype kMaxShiftedElements = 20'000'000;

struct PatchCost {
    qsizetype copiedBytes = 0;
    qsizetype shiftedElements = 0;
};

/// RFC 6901.
std::optional<QStringList> parsePointer(const QJsonValue &pointer)
{
    const QString text = pointer.toString();
    if (!pointer.isString() || text.count(u'/') > kMaxJsonPatchDepth)
        return std::nullopt;
    QStringList steps = text.split(u'/');
    if (!steps.takeFirst().isEmpty())
        return std::nullopt;
    for (QString &step : steps)
        step.replace("~1", "/").replace("~0", "~");
    return steps;
}

/// Negative if invalid. As in Kubernetes, a negative index counts from the end.
qsizetype indexIn(const QString &step, qsizetype size)
{
    bool isNumber = false;
    const int index = step.toInt(&isNumber);
    if (!isNumber || index >= size)
        return -1;
    return index < 0 ? index + size : index;
}

QJsonValue resolvePointer(QJsonValue value, const QStringList &steps)
{
    for (const QString &step : steps) {
        const QJsonArray items = value.toArray();
        value =
            value.isArray() ? items.at(indexIn(step, items.size())) : value.toObject().value(step);
    }
    return value;
}

qsizetype elementsShiftedAt(QJsonValue value, const QStringList &steps)
{
    qsizetype count = 0;
    for (const QString &step : steps) {
        const qsizetype size = value.toArray().size();
        const qsizetype index = indexIn(step, size);
        count += value.toObject().size() + (index < 0 ? 0 : size - index);
        value = resolvePointer(value, {step});
    }
    return count;
}

qsizetype depthOf(const QJsonValue &value)
{
    qsizetype below = -1;
    for (const auto &child : value.toArray())
        below = std::max(below, depthOf(child));
    for (const auto &child : value.toObject())
        below = std::max(below, depthOf(child));
    return below + 1;
}

/// Takes each container out of its parent while it is edited, so that it is copied only once.
bool editAt(
    QJsonValue &target, const QStringList &steps, qsizetype at, Edit edit, const QJsonValue &value)
{
    if (at == steps.size()) {
        target = value;
        return true;
    }
    const QString &step = steps[at];
    const bool isLast = at + 1 == steps.size();
    const bool adds = isLast && edit == Edit::Add;
    const bool isArray = target.isArray();
    if (!isArray && !target.isObject())
        return false;
    QJsonArray items = target.toArray();
    QJsonObject object = target.toObject();
    target = QJsonValue();
    const qsizetype index =
        adds && step == u"-" ? items.size() : indexIn(step, items.size() + (adds ? 1 : 0));
    if (isArray ? index < 0 : !adds && !object.contains(step))
        return false;
    QJsonValue child;
    if (isArray && !adds)
        child = items.takeAt(index);
    else if (!isArray)
        child = object.take(step);
    if (!isLast || edit != Edit::Remove) {
        if (!editAt(child, steps, at + 1, edit, value))
            return false;
        if (isArray)
            items.insert(index, child);
        else
            object.insert(step, child);
    }
    target = isArray ? QJsonValue(items) : QJsonValue(object);
    return true;
}

/// Returns the problem, or an empty string.
QString runOperation(QJsonValue &document, const QJsonObject &operation, PatchCost &cost)
{
    const QString op = operation.value(u"op").toString();
    const auto path = parsePointer(operation.value(u"path"));
    if (!path)
        return "invalid path";
    QJsonValue value = operation.value(u"value");
    if (op == u"test") {
        const QJsonValue found = resolvePointer(document, *path);
        return found == value || (found.isUndefined() && value.isNull()) ? "" : "test failed";
    }
    const auto from = parsePointer(operation.value(u"from"));
    cost.shiftedElements += elementsShiftedAt(document, *path) +
                            (op == u"move" && from ? elementsShiftedAt(document, *from) : 0);
    if (cost.shiftedElements > kMaxShiftedElements)
        return "too many operations on large lists or maps; split the patch";
    if (op == u"move" || op == u"copy") {
        value = from ? resolvePointer(document, *from) : QJsonValue::Undefined;
        if (value.isUndefined())
            return "\"from\" does not exist";
        cost.copiedBytes += jsonText(value).size();
        if (cost.copiedBytes > kMaxJsonPatchCopyBytes)
            return QStringLiteral("more than %1 bytes copied or moved").arg(kMaxJsonPatchCopyBytes);
        if (op == u"move")
            editAt(document, *from, 0, Edit::Remove, {});
    } else if (op != u"add" && op != u"replace" && op != u"remove") {
        return "unknown operation";
    }
    if (op == u"remove")
        return editAt(document, *path, 0, Edit::Remove, {}) ? "" : "the path does not exist";
    if (value.isUndefined())
        value = QJsonValue::Null; // as in Kubernetes, whose clients omit an empty value
    if (path->size() + depthOf(value) > kMaxJsonPatchDepth)
        return QStringLiteral("more than %1 levels of nesting").arg(kMaxJsonPatchDepth);
    // Kubernetes lets "replace" create a missing member of an object.
    const bool replaces =
        op == u"replace" && resolvePointer(document, path->mid(0, path->size() - 1)).isArray();
    const bool done = editAt(document, *path, 0, replaces ? Edit::Replace : Edit::Add, value);
    return done ? "" : "the path does not exist";
}

} // namespace

Result<QJsonObject> applyJsonPatch(const QJsonObject &current, const QJsonArray &operations)
{
    if (operations.size() > kMaxJsonPatchOperations) {
        return fail(statusError(
            413, "RequestEntityTooLarge",
            QStringLiteral("The allowed maximum operations in a JSON patch is %1, got %2")
                .arg(kMaxJsonPatchOperations)
                .arg(operations.size())));
    }
    QJsonValue document = current;
    PatchCost cost;
    for (const auto &entry : operations) {
        const QJsonObject operation = entry.toObject();
        QString problem = runOperation(document, operation, cost);
        if (problem.isEmpty() && !document.isObject())
            problem = "the result is not an object";
        if (!problem.isEmpty()) {
            return fail(statusError(
                422, "Invalid",
                QStringLiteral("JSON patch operation \"%1\" at \"%2\" does not apply: %3")
                    .arg(
                        operation.value(u"op").toString().left(20),
                        operation.value(u"path").toString().left(300), problem)));
        }
    }
    return document.toObject();
}

} // namespace qd::kube::schema
