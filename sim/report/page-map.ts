/** The map of the members by region and rack, and the data that browser.js needs to show it over time. */
import { html, type Markup } from './markup.ts'
import { shownLines, timeCharts } from './page-charts.ts'
import type { Report } from './report.ts'

/** 200,000 marks of 15 B are 3 MB, which a phone can still open. */
const marksMax = 200_000

export function mapCard(report: Report): Markup {
  if (report.map.marks.length === 0) return html``
  return html`<div class="card wide" id="map"><h2>Nodes</h2>
<p class="sub">Each square is a node, in its rack and region.
Move the slider or click a chart to see another moment.</p>
<p class="legend"></p>
<div class="player">
<button type="button" title="play">▶</button>
<input type="range" min="0" max="1000" value="0" aria-label="time"><output></output>
</div>
<div><canvas></canvas></div><p class="hover"></p></div>`
}

export function pageData(report: Report): object {
  const { map, simulatedUs, series } = report
  const marks = map.marks.slice(0, marksMax)
  return {
    endUs: simulatedUs,
    binUs: series.binUs,
    map: { ...map, marks },
    seen: [...new Set([0, ...marks.map(([, , condition]) => condition)])].sort((a, b) => a - b),
    worstUs: worstMoment(report),
    written: writtenValues(report),
  }
}

/** The time that the map shows first: when most members were not well, after the boot. */
function worstMoment({ map, phases, simulatedUs }: Report): number {
  const troubled = new Set<number>()
  let worst = { count: 0, atUs: simulatedUs }
  for (const [atUs, machine, condition] of map.marks) {
    if (condition === 0) troubled.delete(machine)
    else if (atUs >= (phases.bootUs ?? 0)) troubled.add(machine)
    if (troubled.size > worst.count) worst = { count: troubled.size, atUs }
  }
  return worst.atUs
}

/** For each drawn series, the text of each value. */
function writtenValues(report: Report): { [series: string]: string[] } {
  const all: { [series: string]: string[] } = {}
  for (const card of timeCharts)
    for (const { series, scale } of shownLines(report, card))
      all[series] = (report.series.values[series] ?? []).map((value) =>
        card.write(scale(value, report)),
      )
  return all
}
