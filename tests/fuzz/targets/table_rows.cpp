// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/row_filter.h"
#include "shared/formats/codec/row_decoder.h"
#include "shared/protocol/model/unit.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// The input is used both as a filter and as an encoded row.
Finding readTableInput(const QByteArray &input)
{
    const auto filter = models::RowFilter::parse(QString::fromUtf8(input));
    const auto fields = [](const QString &name) { return QStringList{name, "3 MiB"}; };
    const bool matches = filter && filter->matches("failed\nweb@1.service", fields);
    Unit unit;
    const bool decoded = codec::RowDecoder(Unit::staticMetaObject).decode(&unit, input).has_value();
    QCborParserError error;
    QCborValue value = QCborValue::fromCbor(input, &error);
    if (error.error != QCborError::NoError)
        value = {};
    const auto expected = codec::fromCbor<Unit>(value.toMap());
    if (decoded != (value.isMap() && expected) || (decoded && unit != *expected))
        return {"the row decoder differs from the codec", {}};
    return {{}, QByteArray::number(int(filter.has_value()) + 2 * matches + 4 * decoded)};
}

QByteArrayList tableInputSeeds()
{
    return {
        R"(!web a|"b c" /^x+\/$/ state!=failed name:/\d/ size>=1.5MiB)",
        codec::toCbor(Unit{.name = "web.service"}).toCborValue().toCbor()};
}

} // namespace

Target tableRowsTarget()
{
    return {"table-rows", tableInputSeeds, readTableInput};
}

} // namespace qd::fuzz
