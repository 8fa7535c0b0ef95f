// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cron_schedule.h"
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/structural.h"
#include "agent/kube/server/engine/json_path.h"
#include "shared/formats/kube/json.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Reads the input as lines: a cron schedule, a JSONPath, a structural schema and an object.
Finding readKubeCustom(const QByteArray &input)
{
    using namespace kube;
    const QByteArrayList lines = input.split('\n');
    const auto schedule = kinds::CronSchedule::parse(QString::fromUtf8(lines[0]));
    if (schedule && schedule->next(0, QTimeZone::utc()).value_or(1) <= 0)
        return {"a schedule does not advance", {}};
    schema::TypeInfo type(customKind("widgets.example.com", "Widget", true));
    type.custom = parseJsonObject(lines.value(2)).value_or(QJsonObject());
    const QJsonObject object = parseJsonObject(lines.value(3)).value_or(QJsonObject());
    const auto pruned = schema::conform(type, object);
    if (pruned && schema::conform(type, pruned->object).value_or(*pruned).object != pruned->object)
        return {"pruning is not idempotent", {}};
    QByteArray way = QByteArray::number(schema::validateValue(*type.custom, object).size());
    for (const bool accepted :
         {schedule.has_value(),
          server::firstAtJsonPath(object, QString::fromUtf8(lines.value(1))).isString(),
          schema::serverSideApply(type, object, object, {"fuzz"}, true).has_value()})
        way += accepted ? '1' : '0';
    return {{}, way};
}

QByteArrayList kubeCustomSeeds()
{
    return {QByteArray("*/5 1-3,7 ? jan MON\n.a[?(@.n==1)]['s']\n"
                       R"({"required":["a"],"properties":{"a":{"type":"array",)"
                       R"("x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["n"],)"
                       R"("items":{"properties":{"n":{"default":2,"oneOf":[{"minimum":1}]},)"
                       R"("s":{"pattern":"^(x|y)+$"}}}}}})"
                       "\n"
                       R"({"a":[{"n":1,"s":"x"},{"s":null,"z":[]}]})")};
}

} // namespace

Target kubeCustomTarget()
{
    return {"kube-custom", kubeCustomSeeds, readKubeCustom};
}

} // namespace qd::fuzz
