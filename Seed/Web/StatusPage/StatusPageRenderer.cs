using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Renders the status page as HTML without scripts. All user-provided text must be encoded with <see cref="Encode"/>.</summary>
internal sealed class StatusPageRenderer(StatusPageSnapshot state, string theme)
{
    /// <param name="theme"><c>light</c>, <c>dark</c>, or an empty string to use the system preference.</param>
    public static byte[] Render(StatusPageSnapshot state, string theme) =>
        Encoding.UTF8.GetBytes(new StatusPageRenderer(state, theme).RenderPage());

    private string RenderPage()
    {
        var settings = state.Settings;
        var (worstState, headline) = state.GetHeadline();
        var tone = StatusPageSnapshot.GetDisplayInfo(worstState).CssClass;
        var details = worstState == ComponentState.Operational ? "" : $"{state.GetHeadline(RenderName).Text}. ";
        var zone = state.Now.Offset == TimeSpan.Zero ? "UTC" : $"UTC{state.Now:zzz}";
        var logo = settings.Logo is null ? "" : $"""<img class="logo" src="{settings.Logo}" alt="">""";
        var scheduled = state.GetIncidents(IncidentPhase.Scheduled).Reverse().ToList();
        return $"""
            <!doctype html>
            <html lang="en" data-theme="{theme}">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <title>{Encode(headline)} - {Encode(settings.Title)}</title>
              <link rel="icon" href="{settings.RootUrl}icon.svg">
              <link rel="stylesheet" href="{settings.RootUrl}look.css">
              <link rel="alternate" type="application/atom+xml" title="Incidents" href="{settings.PageUrl}.atom">
            </head>
            <body class="public">
              <main>
                <header class="row">
                  {logo}<span class="verdict">{RenderName(settings.Title)}</span>
                  <a class="btn end" href="{settings.PageUrl}.atom">Subscribe</a>
                </header>
                <div class="notice {tone}">
                  <h1><span class="status {tone}">{state.GetOverallStatus()}</span></h1>
                  <p class="quiet">{details}Updated {state.Now:d MMM}, {RenderTime(state.Now)} {zone}.</p>
                </div>
            {RenderEach(state.GetIncidents(IncidentPhase.Open), RenderOpenIncident)}
            {RenderEach(settings.Groups.Where(g => g.Components.Count > 0), RenderGroup)}
                <div class="legend">
                  <span class="ok">Operational</span><span class="warn">Degraded</span><span class="crit">Outage</span>
                  <span class="maint">Maintenance</span><span class="off">No data</span>
                </div>
            {RenderScheduled("Scheduled maintenance", scheduled.FindAll(incident => incident.Until is not null))}
            {RenderScheduled("Announcements", scheduled.FindAll(incident => incident.Until is null))}
            {RenderPastIncidents([.. state.GetIncidents(IncidentPhase.Resolved)])}
                <footer class="row jump small quiet">
                  <a href="{settings.PageUrl}.atom">Atom feed</a><a href="{settings.PageUrl}.json">JSON</a>
                  <span class="row">
                    Theme: {RenderThemeLink("", "System")}{RenderThemeLink("light", "Light")}{RenderThemeLink("dark", "Dark")}
                  </span>
                  <span class="end">Powered by ClusterMonitor</span>
                </footer>
              </main>
            </body>
            </html>

            """;
    }

    /// <summary>Renders a theme link. The theme is stored in the URL so that it persists across automatic reloads.</summary>
    private string RenderThemeLink(string value, string label) => value == theme
        ? $"<span>{label}</span>"
        : $"""<a href="{state.Settings.PageUrl}{(value.Length == 0 ? "" : $"?theme={value}")}">{label}</a>""";

    private string RenderOpenIncident(Incident incident)
    {
        var (tone, badge) = incident.Until is { } until
            ? ("maint", $"Maintenance until {FormatLocalTime(until)}")
            : ("crit", $"Ongoing for {FormatDuration(state.Now - incident.From)}");
        return $"""
                <article class="card">
                  <header><h2 dir="auto">{Encode(incident.Title)}</h2><span class="end badge {tone}">{badge}</span></header>
                  {RenderDetails(incident, "body")}
                </article>

            """;
    }

    private string RenderGroup(ComponentGroup group) => $"""
            <h2 dir="auto">{Encode(group.Name)}</h2>
            <section class="card">{RenderEach(group.Components, RenderComponent)}</section>

        """;

    private string RenderComponent(StatusComponent component)
    {
        var history = state.GetHistory(component);
        var (_, title, tone) = StatusPageSnapshot.GetDisplayInfo(state.GetState(component));
        var ratio = state.GetAvailability([component]);
        var uptime = double.IsFinite(ratio.Value) ? ratio.Format(""" uptime<span class="only-narrow"> (90 days)</span>""") : "No data";
        var days = state.Days.Select(d => SummarizeDay(history, d.Day, d.FromMs, d.ToMs)).ToList();
        var disruptions = string.Join("; ", days.Where(d => d.CssClass is not ("" or "off")).Select(d => d.Text));
        var summary = disruptions.Length > 0 ? disruptions
            : double.IsFinite(ratio.Value) ? "no outages recorded in the last 90 days"
            : "no data";
        return $"""
                  <div class="body stack tight">
                    <div class="row"><h3 dir="auto">{Encode(component.Name)}</h3><span class="end status {tone}">{title}</span></div>
                    <div class="bars large" role="img" aria-label="{Encode(component.Name)}: {summary}">
                      {RenderEach(days, d => $"<i class=\"{d.CssClass}\" title=\"{d.Text}\"></i>")}
                    </div>
                    <div class="scale">
                      <span><span class="p2">90</span><span class="only-narrow">30</span> days ago</span>
                      <span>{uptime}</span><span>Today</span>
                    </div>
                  </div>

            """;
    }

    /// <summary>Returns the CSS class and text for one day of the uptime bar, based on the worst state of that day.</summary>
    private static (string CssClass, string Text) SummarizeDay(ComponentHistory history, DateOnly day, long fromMs, long toMs)
    {
        var startMs = Math.Max(fromMs, history.SinceMs);
        var durations = history.Periods
            .Where(s => s.GetOverlapMs(startMs, toMs) > 0)
            .GroupBy(
                s => s.IsExcluded ? ComponentState.Unknown : s.State,
                (key, periods) => (State: key, Ms: periods.Sum(s => s.GetOverlapMs(startMs, toMs))))
            .OrderByDescending(d => d.State)
            .ToList();
        var unknownMs = durations.Find(d => d.State == ComponentState.Unknown).Ms;
        if (toMs - startMs <= unknownMs)
        {
            return ("off", $"{day:d MMM}: no data");
        }

        // Short data gaps, such as seed restarts, appear in the tooltip but do not affect the bar color.
        var disruptions = durations.FindAll(d => d.State != ComponentState.Unknown);
        var cssClass = disruptions.Count == 0 ? unknownMs > (toMs - startMs) / 2 ? "off" : ""
            : disruptions[0].State == ComponentState.Down ? "crit"
            : StatusPageSnapshot.GetDisplayInfo(disruptions[0].State).CssClass;
        var texts = durations.Select(
            d => $"{StatusPageSnapshot.GetDisplayInfo(d.State).Label} for {Alerting.Reports.ReportFormatter.FormatDuration(d.Ms)}");
        return (cssClass, $"{day:d MMM}: {string.Join(", ", disruptions.Count == 0 ? texts.Prepend("no outages") : texts)}");
    }

    private string RenderScheduled(string heading, List<Incident> incidents) => incidents.Count == 0 ? "" : $"""
            <h2>{heading}</h2>
            <section class="card">{RenderEach(incidents, RenderScheduledEntry)}</section>

        """;

    private string RenderScheduledEntry(Incident incident) => $"""
              <div class="body">
                <div class="row">
                  <h3 dir="auto">{Encode(incident.Title)}</h3>
                  <span class="end small status maint">{RenderTime(incident.From)}{RenderPlannedDuration(incident)}</span>
                </div>
                {RenderAffectedComponents(incident)}{RenderEach(incident.Updates, RenderMessage)}
              </div>

        """;

    private static string RenderPlannedDuration(Incident incident) =>
        incident.Until is { } until ? $", for {FormatDuration(until - incident.From)}" : "";

    private string RenderPastIncidents(List<Incident> incidents) => incidents.Count == 0 ? "" : $"""
            <h2>Past incidents</h2>
            <section class="card">{RenderEach(incidents, RenderPastIncident)}</section>

        """;

    private string RenderPastIncident(Incident incident)
    {
        var duration = (incident.EndTime ?? state.Now) - incident.From;
        var outcome = incident.Until is null
            ? duration < TimeSpan.Zero ? "Canceled" : $"Resolved after {FormatDuration(duration)}"
            : duration < TimeSpan.Zero ? "Maintenance canceled" : $"Maintenance completed after {FormatDuration(duration)}";
        return $"""
                  <div class="body">
                    <div class="row"><h3 dir="auto">{Encode(incident.Title)}</h3><span class="end small quiet">{outcome}</span></div>
                    {RenderDetails(incident, "small")}
                  </div>

            """;
    }

    /// <summary>Renders the affected components and the updates, newest first. Recurring maintenance has neither.</summary>
    private string RenderDetails(Incident incident, string cssClass) => incident.Components.IsEmpty && incident.Updates.IsEmpty ? "" : $"""
        <div class="{cssClass}">
          {RenderAffectedComponents(incident)}
          <ol class="events">
            {RenderEach(incident.Updates.Reverse(), u => $"<li>{RenderTime(u.Time)}{RenderMessage(u)}</li>")}
          </ol>
        </div>
        """;

    private static string RenderMessage(IncidentUpdate update) => $"""<p class="message" dir="auto">{Encode(update.Text)}</p>""";

    private static string RenderAffectedComponents(Incident incident) => incident.Components.IsEmpty
        ? ""
        : $"<p class=\"small quiet\">Affected: {string.Join(", ", incident.Components.Select(RenderName))}</p>";

    /// <summary>Wraps a name in a <c>bdi</c> element so that its text direction does not affect the surrounding text.</summary>
    public static string RenderName(string name) => $"<bdi>{Encode(name)}</bdi>";

    public static string Encode(string text) => HtmlEncoder.Default.Encode(text);

    private static string RenderEach<T>(IEnumerable<T> items, Func<T, string> render) => string.Concat(items.Select(render));

    private static string FormatDuration(TimeSpan time) => time.TotalMinutes switch
    {
        < 1 => "less than a minute",
        < 60 => $"{(int)time.TotalMinutes} min",
        < 1440 => $"{(int)time.TotalHours} h{(time.Minutes > 0 ? $" {time.Minutes} min" : "")}",
        _ => $"{(int)time.TotalDays} d {time.Hours} h",
    };

    private string RenderTime(DateTimeOffset time) =>
        $"<time datetime=\"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm'Z'}\">{FormatLocalTime(time)}</time>";

    private string FormatLocalTime(DateTimeOffset time)
    {
        var localTime = TimeZoneInfo.ConvertTime(time, state.Zone);
        if (localTime.Year != state.Now.Year)
        {
            return $"{localTime:d MMM yyyy HH:mm}";
        }

        return localTime.Date == state.Now.Date ? $"{localTime:HH:mm}" : $"{localTime:d MMM HH:mm}";
    }
}
