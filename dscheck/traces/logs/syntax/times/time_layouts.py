"""The table of the layouts in which loggers and spreadsheets write dates."""

import re

from dscheck.traces.logs.syntax.times.time_zones import ZONE_COMMENT_PATTERN, ZONE_PATTERN

MONTH_NAMES = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")

_FRACTION = r"(?:(?:[.,]|:(?=\d{3}(?:\d{3})?(?![\d:.])))(?P<fraction>\d{1,9})\d*)?"
_ZONE = rf"(?: ?(?P<half>[AP](?:M|\. ?M\.)|[ap](?:m|\. ?m\.)))?(?:\s*(?P<zone>{ZONE_PATTERN}){ZONE_COMMENT_PATTERN})?"
_MINUTES = rf"(?P<hour>\d\d?):(?P<minute>\d\d)(?::(?P<second>\d\d){_FRACTION})?"
_TIME = rf"(?P<hour>\d\d?):(?P<minute>\d\d):(?P<second>\d\d){_FRACTION}"
_COMPACT_TIME = rf"(?P<hour>[01]\d|2[0-3])(?P<minute>[0-5]\d)(?P<second>[0-6]\d){_FRACTION}"
_WEEKDAY = r"(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)(?:[a-z]{0,3}day)?,? )?"
_REST_OF_MONTH = r"(?:r?uary|ch|il|(?<=Jun)e|(?<=Jul)y|(?<=Sep)t|ust|t?ember|ober)?"
_MONTH = rf"(?P<month>(?i:{'|'.join(MONTH_NAMES)})){_REST_OF_MONTH}"
_DAY = r"(?P<day>\d\d?)"
_YEAR = r"(?P<year>\d{4})"
_YEAR_FIRST = rf"{_YEAR}[-/.](?P<month>\d\d?)[-/.]{_DAY}"
_MONTH_NUMBER = r"(?P<month>0[1-9]|1[0-2])"
_DAY_NUMBER = r"(?P<day>0[1-9]|[12]\d|3[01])"
_COMPACT_DAY = rf"(?P<year>(?:19|20)\d\d|[0-3]\d){_MONTH_NUMBER}{_DAY_NUMBER}"
_GAP = r"(?:[Tt_:@-]| [-@] |[\s,;|\]\[]{1,3})"
_KLOG = rf"{_YEAR}?(?P<month>\d\d)(?P<day>\d\d) {_TIME}"

# Each layout with an example. A zone may follow any of them.
LAYOUTS = {
    rf"{_WEEKDAY}{_YEAR_FIRST}{_GAP}{_WEEKDAY}{_MINUTES}": "2025/03/14 10:00:01",
    rf"{_WEEKDAY}{_MONTH} +{_DAY} {_TIME}{_ZONE} (?P<year>(?:19|20)\d\d)": "Fri Mar 14 10:00:01 2025",  # ctime
    rf"{_WEEKDAY}{_MONTH}(?: +|[-/]){_DAY} {_TIME}": "Mar 14 10:00:01",  # syslog
    rf"{_WEEKDAY}{_DAY}[ /-]?{_MONTH}(?:[ /-]?{_YEAR})?,?[ :]{_TIME}": "14/Mar/2025:10:00:01",  # Apache, Redis
    rf"{_WEEKDAY}{_MONTH} +{_DAY},? {_YEAR}{_GAP}{_TIME}": "Mar 14, 2025 @ 10:00:01",  # java.util.logging, Kibana
    rf"{_YEAR}[ /-]{_MONTH}(?: +|[/-]){_DAY} {_TIME}": "2025-Mar-14 10:00:01",  # Boost.Log
    rf"{_DAY}\.(?P<month>\d\d?)\.{_YEAR},? {_MINUTES}": "14.3.2025 10:00:01",  # spreadsheets
    rf"{_YEAR_FIRST}[-_T ](?P<hour>\d\d)[.-](?P<minute>\d\d)[.-](?P<second>\d\d){_FRACTION}": "2025-03-14-10.00.01",
    rf"{_COMPACT_DAY}[-_T ]{_COMPACT_TIME}": "250314 100001",  # ISO 8601 basic format, HDFS
    rf"{_COMPACT_DAY}-(?P<hour>\d\d?):(?P<minute>\d\d?):(?P<second>\d\d?):(?P<millis>\d{{1,3}})": "20250314-10:0:1:0",
    rf"{_COMPACT_DAY}(?:[-_T]|  ?){_TIME}": "250314 10:00:01",  # Tornado, MySQL, FIX
    rf"{_MONTH_NUMBER}-{_DAY_NUMBER}[ |]{_TIME}": "03-14 10:00:01",  # logcat, geth
    r"(?P<unix>\d{10}) \d{4}\.\d\d\.\d\d": "1741946401 2025.03.14",  # the system logs of supercomputers
    rf"{_TIME},? {_YEAR_FIRST}(?![T ]?\d)": "10:00:01 2025-03-14",
    _TIME: "10:00:01",
    rf"(?=\d\d?:\d\d[AP]M){_MINUTES}": "10:00AM",  # zerolog's console
}
# An offset that no zone has, or two digits after a space, may be a level or a process id.
_PLAIN_OFFSET = r"[+-](?:0\d|1[0-4]):?(?:00|30|45)|(?<! )[+-](?:0\d|1[0-4])"
_PLAIN = (  # Most logs need only this form, which compiles quickly.
    rf"{_YEAR}-(?P<month>\d\d)-(?P<day>\d\d)[T ](?P<hour>[01]\d|2[0-3]):(?P<minute>[0-5]\d):(?P<second>[0-5]\d)"
    rf"{_FRACTION}(?: ?(?P<zone>Z|UTC|{_PLAIN_OFFSET}))?"
)
KLOG_FORM = f"[A-Z]?{_KLOG}{_ZONE}"  # after the letter of the level: I0102 15:04:05.123456
FORMS = (_PLAIN, *(layout if _ZONE in layout else layout + _ZONE for layout in LAYOUTS), KLOG_FORM)

# A day that no layout reads, or only once the order of day and month is known. It must stay with its time of day.
_OTHER_DAY = (
    r"\d\d?[./-]\d\d?[./-]\d{2,4}|[0-3]\d[./-][0-3]\d|\d{4}[-/.]\d{3}|[0-3]\d[0-3]\d20\d\d"
    r"|(?:\d{4}[年년] ?)?\d\d?[月월] ?\d\d?[日일]|\d\d?\.?[ /-][^\s\d]{3,9}[ /-]20\d\d|\d\d[/-][A-Za-z]{3}[/-]\d\d"
    r"|(?i:mär|mai|okt|dez|ene|abr|ago|dic|janv|févr|mars|avr|avril|juin|juil|août|déc)\.? +\d\d?"
    rf"|[0-3]\d {_MONTH} \d\d|Mon|Tue|Wed|Thu|Fri|Sat|Sun"
)
# What may be a day elsewhere in a preamble whose timestamp is only a time of day.
_ANY_MONTH = rf"(?:{'|'.join(MONTH_NAMES)}){_REST_OF_MONTH}\.?"
DAY_NEARBY = (
    rf"(?<![\w./-])(?:(?:19|20)\d\d([-/._ ])\d\d?\1\d\d?|\d\d?([-/])\d\d?\2\d{{2,4}}|\d\d\.\d\d\.(?:\d\d){{0,2}}"
    rf"|\d\d?[ -]{_ANY_MONTH}(?:[ -]\d{{2,4}})?|{_ANY_MONTH} +\d\d?(?:st|nd|rd|th)?(?:,? \d{{4}})?"
    r"|(?:Mon|Tues|Wednes|Thurs|Fri|Satur|Sun)day(?!,? \w)"
    r"|[Dd]ay \d+|\d\d?/\d\d?(?= \Z)|0[1-9][0-3]\d(?= \Z))(?![\w./:-])"
)
_UNREAD = (rf"(?:{_OTHER_DAY}){_GAP}{_TIME}", rf"{_TIME},? \d\d?[/-]\d\d?[/-]\d{{2,4}}")
_IN_LINES = "|".join((*list(LAYOUTS)[:-2], f"[IWEF]{_KLOG}", *_UNREAD, *list(LAYOUTS)[-2:]))  # the longest first
# Finds a date in a line. The lookahead rejects most words at once.
DATE_PATTERN = re.sub(r"\(\?P<\w+>", "(?:", rf"(?=\D{{0,22}}+\d)(?:{_IN_LINES}){_ZONE}")
