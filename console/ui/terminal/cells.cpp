// SPDX-License-Identifier: GPL-3.0-or-later
#include "cells.h"

#include <QList>
#include <algorithm>
#include <cstring>

namespace qd::terminal {
namespace {

constexpr uint32_t kRestOfWide = uint32_t(-1); // stands in the cell behind a wide letter

Colour colourOf(const VTermColor &colour, bool isUsual)
{
    if (isUsual)
        return {};
    if (VTERM_COLOR_IS_INDEXED(&colour))
        return {Colour::Kind::Palette, colour.indexed.idx};
    return {Colour::Kind::Exact, colour.rgb.red, colour.rgb.green, colour.rgb.blue};
}

VTermColor colourFor(const Colour &colour, uint8_t usual)
{
    VTermColor out;
    if (colour.kind == Colour::Kind::Palette)
        vterm_color_indexed(&out, colour.first);
    else
        vterm_color_rgb(&out, colour.first, colour.second, colour.third);
    if (colour.kind == Colour::Kind::Usual)
        out.type |= usual;
    return out;
}

Style styleOf(const VTermScreenCell &cell)
{
    Style out;
    out.ground = colourOf(cell.bg, VTERM_COLOR_IS_DEFAULT_BG(&cell.bg));
    out.reversed = cell.attrs.reverse;
    if (cell.chars[0] == 0 && !out.reversed)
        return out; // what was cleared has a ground, and nothing else
    out.ink = colourOf(cell.fg, VTERM_COLOR_IS_DEFAULT_FG(&cell.fg));
    if (cell.chars[0] == 0)
        return out;
    out.bold = cell.attrs.bold;
    out.italic = cell.attrs.italic;
    out.underlined = cell.attrs.underline != VTERM_UNDERLINE_OFF;
    out.struck = cell.attrs.strike;
    return out;
}

/// Fonts for terminals have these, all of one width: Latin, Greek, Cyrillic, frames and blocks.
bool isPlain(const VTermScreenCell &cell)
{
    const uint32_t letter = cell.chars[0];
    const bool isUsual = letter < 0x250 || (letter >= 0x370 && letter < 0x530) ||
                         (letter >= 0x2500 && letter < 0x25a0);
    return isUsual && cell.width == 1 && (letter == 0 || cell.chars[1] == 0);
}

QString textOf(const VTermScreenCell &cell)
{
    if (cell.chars[0] == 0)
        return QStringLiteral(" ");
    const auto *const end = std::find(std::begin(cell.chars), std::end(cell.chars), 0U);
    QString out;
    for (const auto *letter = std::begin(cell.chars); letter != end; ++letter)
        out += QString::fromUcs4(reinterpret_cast<const char32_t *>(letter), 1);
    return out;
}

} // namespace

Line lineOf(const VTermScreenCell *cells, int count)
{
    Line out;
    for (int column = 0; column < count; ++column) {
        const VTermScreenCell &cell = cells[column];
        if (cell.chars[0] == kRestOfWide)
            continue;
        const Style style = styleOf(cell);
        const bool plain = isPlain(cell);
        const bool goesOn = plain && !out.empty() && out.back().isPlain &&
                            out.back().column + out.back().width == column &&
                            out.back().style == style;
        if (goesOn) {
            out.back().text += textOf(cell);
            ++out.back().width;
        } else if (cell.chars[0] != 0 || style != Style()) {
            out.push_back({column, cell.width, textOf(cell), style, plain});
        }
    }
    // Blanks at the end are as good as nothing.
    if (!out.empty() && out.back().isPlain && out.back().style == Style()) {
        Run &last = out.back();
        while (last.text.endsWith(u' '))
            last.text.chop(1);
        last.width = int(last.text.size());
        if (last.width == 0)
            out.pop_back();
    }
    return out;
}

void fillCells(const Line &line, VTermScreenCell *cells, int count)
{
    const auto fill = [&](int column, const QList<uint> &letters, int width, const Style &style) {
        if (column + width > count)
            return;
        VTermScreenCell &cell = cells[column];
        std::copy_n(
            letters.begin(), std::min<qsizetype>(letters.size(), VTERM_MAX_CHARS_PER_CELL),
            std::begin(cell.chars));
        cell.width = char(width);
        cell.fg = colourFor(style.ink, VTERM_COLOR_DEFAULT_FG);
        cell.bg = colourFor(style.ground, VTERM_COLOR_DEFAULT_BG);
        cell.attrs.bold = style.bold;
        cell.attrs.italic = style.italic;
        cell.attrs.underline = style.underlined ? VTERM_UNDERLINE_SINGLE : VTERM_UNDERLINE_OFF;
        cell.attrs.strike = style.struck;
        cell.attrs.reverse = style.reversed;
        if (width == 2)
            cells[column + 1].chars[0] = kRestOfWide;
    };
    std::memset(cells, 0, sizeof(VTermScreenCell) * size_t(count));
    for (int column = 0; column < count; ++column)
        fill(column, {}, 1, {});
    for (const Run &run : line) {
        const QList<uint> letters = run.text.toUcs4();
        if (!run.isPlain)
            fill(run.column, letters, run.width, run.style);
        for (int i = 0; run.isPlain && i < run.width; ++i)
            fill(run.column + i, {letters.at(i)}, 1, run.style);
    }
}

} // namespace qd::terminal
