<?xml version="1.0" encoding="utf-8"?>
<testsuites name="dscheck" tests="2" failures="0" errors="1" time="1.234">
<testsuite name="specs/nosuch.dsc" tests="1" failures="0" errors="1" time="0.000" skipped="0">
<testcase classname="specs/nosuch.dsc" name="file" time="0.000"><error message="there is no file specs/nosuch.dsc" type="error">there is no file specs/nosuch.dsc
did you mean specs/mutex.dsc?</error></testcase>
</testsuite>
<testsuite name="specs/mutex.dsc" tests="1" failures="0" errors="0" time="1.234" skipped="0">
<testcase classname="specs/mutex.dsc" name="sweep[N=3]" time="1.234"><system-out>assumes: broadcasts are all-or-nothing (faults.torn is off)
warning: action leave of Client never ran (line 27)
remark: the left side of `quiet implies served` is true in every state</system-out></testcase>
</testsuite>
</testsuites>
