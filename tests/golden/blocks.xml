<?xml version="1.0" encoding="utf-8"?>
<testsuites name="dscheck" tests="4" failures="1" errors="1" time="3.754">
<testsuite name="specs/sheet.dsc" tests="4" failures="1" errors="1" time="3.754" skipped="0">
<testcase classname="specs/sheet.dsc" name="sheet" time="0.010"/>
<testcase classname="specs/sheet.dsc" name="converse" time="0.010"><failure message="converse: forall x, y: L(x) &lt; L(y) implies x -&gt; y: not for x = g, y = d" type="not met">NOT MET  converse  schedule                                                       specs/sheet.dsc:14
         forall x, y: L(x) &lt; L(y) implies x -&gt; y: not for x = g, y = d
         violated  forall x, y: L(x) &lt; L(y) implies x -&gt; y                        specs/sheet.dsc:20
                     6 of 42 pairs break it, first x = g, y = d
         7 events, 0.01 s
         next      dscheck schedule specs/sheet.dsc --check converse

    sheet  (beside each event: L, V)

    P1               P2               P3
    ● a  1  [1,0,0]  │                │
    ● b  2  [2,0,0]  │                │
    ├──────m1───────▶● c  3  [2,1,0]  │
    ● g  3  [3,0,0]  │                │
    │                ● d  4  [2,2,0]  │
    │                │                ● e  1  [0,0,1]
    │                ├──────m2───────▶● f  5  [2,2,2]</failure></testcase>
<testcase classname="specs/sheet.dsc" name="cristian" time="2.500"><error message="cristian: `query best` was not decided within 1 s" type="unknown">UNKNOWN  cristian  timing                                                         specs/sheet.dsc:22
         `query best` was not decided within 1 s
         answer    query worst = max S(back) - guess                     worst = 614/99 ≈ 6.202
                     at ask 0, got ≈16.20, back ≈20.20
         unknown   query best = min S(back) - guess                               specs/sheet.dsc:31
         answer    query far = possible S(back) - guess &gt; 7              far: impossible
                     excluded by
                       given measured: C(back) - C(ask) == rtt    specs/sheet.dsc:27
                       at got on server after ask by [dmin, inf]  specs/sheet.dsc:25
                       given two: right_1 and right_2 or right_1 and right_2 or
                       right_1 and right_2 or right_1 and right_2 or right_1 and
                       right_2                                    specs/sheet.dsc:26
         holds     expect worst + worst + worst + worst + worst + worst + worst + worst + worst +
                   worst + worst + worst + worst + worst + worst + worst + worst + worst + worst +
                   worst &gt; 0
         warning   param lc is never used (specs/sheet.dsc:23)
         note      dmin is free
         1 event, 2.50 s
         next      dscheck schedule specs/sheet.dsc --check cristian</error><system-out>warning: param lc is never used (line 23)
note: dmin is free</system-out></testcase>
<testcase classname="specs/sheet.dsc" name="sweep[N=3]" time="1.234"><system-out>assumes: broadcasts are all-or-nothing (faults.torn is off)
warning: action leave of Client never ran (line 27)
remark: the left side of `quiet implies served` is true in every state</system-out></testcase>
</testsuite>
</testsuites>
