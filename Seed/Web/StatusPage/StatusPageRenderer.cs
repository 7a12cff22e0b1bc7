using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Renders the status page as HTML without scripts. All user-provided text must be encoded with <see cref="Encode"/>.</summary>
internal sealed class StatusPageRenderer(StatusPageSnapshot state)
{
    public static byte[] Render(StatusPageSnapshot state) => Encoding.UTF8.GetBytes(new StatusPageRenderer(state).RenderPage());

    private string RenderPage()
    {
        var (worstState, title) = state.GetHeadline();
        var zone = state.Now.Offset == TimeSpan.Zero ? "UTC" : $"UTC{state.Now:zzz}";
        return $"""
            <!doctype html>
            <html lang="en">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <title>{Encode(title)} - {Encode(state.Settings.Title)}</title>
              <link rel="icon" href="{state.Settings.RootUrl}icon.svg">
              <link rel="stylesheet" href="{state.Settings.RootUrl}look.css">
              <link rel="alternate" type="application/atom+xml" title="Incidents" href="{state.Settings.PageUrl}.atom">
            </head>
            <body class="public">
              <main>
                <header>
                  <p class="brand">{Encode(state.Settings.Title)}</p>
                  <h1>{RenderIcon(worstState)}{state.GetHeadline(RenderName).Text}</h1>
                  <p class="quiet">As of {RenderTime(state.Now)} {zone}, {state.Now:dddd d MMMM}.</p>
                </header>
            {RenderEach(state.GetIncidents(IncidentPhase.Open), RenderOpenIncident)}
            {RenderEach(state.Settings.Groups, RenderGroup)}
            {RenderIncidentList("Upcoming", [.. state.GetIncidents(IncidentPhase.Scheduled).Reverse()])}
            {RenderIncidentList("Past incidents", [.. state.GetIncidents(IncidentPhase.Resolved)])}
              </main>
              <footer class="bar">
                <p class="keys"><a href="{state.Settings.PageUrl}.atom">Atom feed</a> <a href="{state.Settings.PageUrl}.json">JSON</a></p>
                <fieldset class="choice end">
                  <legend class="unseen">Theme</legend>
                  <label><input type="radio" name="theme" id="auto" checked>auto</label>
                  <label><input type="radio" name="theme" id="dark">dark</label>
                  <label><input type="radio" name="theme" id="light">light</label>
                </fieldset>
              </footer>
            </body>
            </html>

            """;
    }

    private string RenderOpenIncident(Incident incident) => $"""
            <article class="cause">
              <div class="line"><h2>{Encode(incident.Title)}</h2>{(incident.Until is { } until
                  ? $"<output class=\"expected-off\">maintenance until {FormatLocalTime(until)}</output>"
                  : $"<output class=\"suspect\">open for {FormatDuration(state.Now - incident.From)}</output>")}</div>
              {RenderAffectedComponents(incident)}
              <ol class="told">
                {RenderEach(incident.Updates.Reverse(), u => $"<li>{RenderTime(u.Time)} <p>{Encode(u.Text)}</p></li>")}
              </ol>
            </article>

        """;

    private string RenderGroup(ComponentGroup group) => $"""
            <section class="group">
              <div class="line"><h2>{Encode(group.Name)}</h2><output class="quiet">{state.Days[0].Day:d MMM} to today</output></div>
              {RenderEach(group.Components, RenderComponent)}
            </section>

        """;

    private string RenderComponent(StatusComponent component)
    {
        var history = state.GetHistory(component);
        var current = state.GetState(component);
        var (availability, (label, _, cssClass)) = (state.GetAvailability(history), StatusPageSnapshot.GetDisplayInfo(current));
        var days = state.Days.Select(d => SummarizeDay(history, d.Day, d.FromMs, d.ToMs)).ToList();
        var disruptions = string.Join("; ", days.Where(d => d.IsDisrupted).Select(d => $"{d.Date} {d.Text}"));
        var summary = disruptions.Length > 0
            ? disruptions
            : days.TrueForAll(d => d.CssClass == "unknown") ? "no data" : "no outages in the last 90 days";
        return $"""
                  <div class="span service">
                    <div class="line">
                      <h3>{RenderIcon(current)}{Encode(component.Name)} <span class="{(current == ServiceState.Works ? "quiet" : cssClass)}">{label}</span></h3>
                      <output>{(double.IsFinite(availability) ? PublicStateNames.FormatPercent(availability) : "")}</output>
                    </div>
                    <div class="strip days" role="img" aria-label="{summary}">
                      {RenderEach(days, d => $"<i class=\"{d.CssClass}\" data-say=\"{d.Date}  {d.Text}\"></i>")}
                    </div>
                  </div>

            """;
    }

    /// <summary>Returns the CSS class and text for one day of the uptime bar, based on the worst state of that day.</summary>
    private static (string Date, string CssClass, string Text, bool IsDisrupted) SummarizeDay(
        ServicePast history, DateOnly day, long from, long to)
    {
        var date = $"{day:d MMM}";
        var startMs = Math.Max(from, history.SinceMs);
        if (to - startMs <= history.Spells.Where(s => s.State == ServiceState.Unknown).Sum(s => s.GetOverlapMs(startMs, to)))
        {
            return (date, "unknown", "no data", false);
        }

        // Ignore gaps of up to half a day so that a seed restart does not mark the whole day as unknown.
        var worstState = history.Spells
            .Where(s => s.GetOverlapMs(from, to) > (s.State == ServiceState.Unknown ? (to - from) / 2 : 0))
            .GroupBy(s => s.State)
            .MaxBy(s => s.Key);
        if (worstState is null)
        {
            return (date, "", "no outages", false);
        }

        var (label, _, cssClass) = StatusPageSnapshot.GetDisplayInfo(worstState.Key);
        var duration = FormatDuration(TimeSpan.FromMilliseconds(worstState.Sum(s => s.GetOverlapMs(from, to))));
        return (date, cssClass, $"{label} for {duration}", true);
    }

    private string RenderIncidentList(string title, IReadOnlyCollection<Incident> incidents) => incidents.Count == 0 ? "" : $"""
            <section>
              <div class="line"><h2>{title}</h2><output>{incidents.Count}</output></div>
              <ol class="told">
                {RenderEach(incidents, RenderIncidentEntry)}
              </ol>
            </section>

        """;

    private string RenderIncidentEntry(Incident incident)
    {
        var duration = incident.EndTime is { } end
            ? $" <span class=\"quiet\">{(incident.Until is null ? "" : "maintenance, ")}"
                + $"{(end < incident.From ? "canceled" : FormatDuration(end - incident.From))}</span>"
            : "";
        var text = RenderAffectedComponents(incident) + RenderEach(incident.Updates, u => $"<p>{Encode(u.Text)}</p>");
        return $"<li>{RenderTime(incident.From)} <div><p><b>{Encode(incident.Title)}</b>{duration}</p>{text}</div></li>";
    }

    private static string RenderAffectedComponents(Incident incident) =>
        incident.Services.Length == 0 ? "" : $"<p class=\"quiet\">{string.Join(", ", incident.Services.Select(RenderName))}</p>";

    public static string RenderIcon(ServiceState state)
    {
        var (_, icon, cssClass) = StatusPageSnapshot.GetDisplayInfo(state);
        return $"<span class=\"sign {cssClass}\" aria-hidden=\"true\">{icon}</span>";
    }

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
        return localTime.Date == state.Now.Date ? $"{localTime:HH:mm}" : $"{localTime:d MMM HH:mm}";
    }
}
