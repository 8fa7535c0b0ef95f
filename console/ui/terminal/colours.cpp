// SPDX-License-Identifier: GPL-3.0-or-later
#include "colours.h"

#include <algorithm>
#include <cmath>

namespace qd::terminal {
namespace {

constexpr double kLeastContrast = 4.5;
constexpr int kNamed = 16;
constexpr int kGreys = 232; ///< from here on; before them a cube of six steps a side

QColor colourOf(const Colour &colour, const Palette &palette, const QColor &usual)
{
    if (colour.kind == Colour::Kind::Usual)
        return usual;
    if (colour.kind == Colour::Kind::Exact)
        return {colour.first, colour.second, colour.third};
    if (colour.first < kNamed)
        return palette.named.value(colour.first, usual);
    if (colour.first >= kGreys) {
        const int grey = 8 + (colour.first - kGreys) * 10;
        return {grey, grey, grey};
    }
    const auto step = [at = colour.first - kNamed](int size) {
        const int level = at / size % 6;
        return level == 0 ? 0 : 55 + level * 40;
    };
    return {step(36), step(6), step(1)};
}

double lightOf(const QColor &colour)
{
    const auto linear = [](double part) {
        return part <= 0.04045 ? part / 12.92 : std::pow((part + 0.055) / 1.055, 2.4);
    };
    return 0.2126 * linear(colour.redF()) + 0.7152 * linear(colour.greenF()) +
           0.0722 * linear(colour.blueF());
}

QColor between(const QColor &from, const QColor &to, double share)
{
    const auto part = [share](int one, int other) {
        return int(std::lround(one + (other - one) * share));
    };
    return {
        part(from.red(), to.red()), part(from.green(), to.green()), part(from.blue(), to.blue())};
}

QColor readable(const QColor &ink, const QColor &ground)
{
    const QColor goal = lightOf(ground) > 0.18 ? QColor(Qt::black) : QColor(Qt::white);
    QColor out = ink;
    for (int step = 1; step <= 10 && contrastOf(out, ground) < kLeastContrast; ++step)
        out = between(ink, goal, step / 10.0);
    return out;
}

} // namespace

double contrastOf(const QColor &one, const QColor &other)
{
    const auto [dark, light] = std::minmax({lightOf(one), lightOf(other)});
    return (light + 0.05) / (dark + 0.05);
}

Inks inksOf(const Style &style, const Palette &palette)
{
    QColor ink = colourOf(style.ink, palette, palette.ink);
    QColor ground = colourOf(style.ground, palette, palette.ground);
    if (style.reversed)
        std::swap(ink, ground);
    const bool isUsual = !style.reversed && style.ground.kind == Colour::Kind::Usual;
    // A program that asks for the same twice wants it not to be seen.
    const bool isHidden = style.ink == style.ground && !isUsual;
    return {isHidden ? ink : readable(ink, ground), isUsual ? QColor() : ground};
}

} // namespace qd::terminal
