using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Web.Public;

/// <summary>The public page as HTML without a script. All words of people pass <see cref="Say"/>.</summary>
internal sealed class PublicHtml(PublicState state)
{
    public static byte[] Write(PublicState state) => Encoding.UTF8.GetBytes(new PublicHtml(state).Page());

    private string Page()
    {
        var (worst, title) = state.Answer();
        var zone = state.Now.Offset == TimeSpan.Zero ? "UTC" : $"UTC{state.Now:zzz}";
        return $"""
            <!doctype html>
            <html lang="en">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <title>{Say(title)} - {Say(state.Page.Title)}</title>
              <link rel="icon" href="icon.svg">
              <link rel="stylesheet" href="look.css">
              <link rel="alternate" type="application/atom+xml" title="Incidents" href="status.atom">
            </head>
            <body class="public">
              <main>
                <header>
                  <p class="brand">{Say(state.Page.Title)}</p>
                  <h1>{Sign(worst)}{state.Answer(Name).Text}</h1>
                  <p class="quiet">As of {Time(state.Now)} {zone}, {state.Now:dddd d MMMM}.</p>
                </header>
            {All(state.In(IncidentPhase.Open), Open)}
            {All(state.Page.Groups, Group)}
            {List("announced", [.. state.In(IncidentPhase.Announced).Reverse()])}
            {List("earlier", [.. state.In(IncidentPhase.Over)])}
              </main>
              <footer class="bar">
                <p class="keys"><a href="status.atom">Atom feed</a> <a href="status.json">JSON</a></p>
                <fieldset class="choice end">
                  <legend class="unseen">Colours</legend>
                  <label><input type="radio" name="theme" id="auto" checked>auto</label>
                  <label><input type="radio" name="theme" id="dark">dark</label>
                  <label><input type="radio" name="theme" id="light">light</label>
                </fieldset>
              </footer>
            </body>
            </html>

            """;
    }

    private string Open(Incident incident) => $"""
            <article class="cause">
              <div class="line"><h2>{Say(incident.Title)}</h2>{(incident.Until is { } until
                  ? $"<output class=\"expected-off\">maintenance until {Moment(until)}</output>"
                  : $"<output class=\"suspect\">open for {Length(state.Now - incident.From)}</output>")}</div>
              {Services(incident)}
              <ol class="told">
                {All(incident.Updates.Reverse(), u => $"<li>{Time(u.Time)} <p>{Say(u.Text)}</p></li>")}
              </ol>
            </article>

        """;

    private string Group(ServiceGroup group) => $"""
            <section class="group">
              <div class="line"><h2>{Say(group.Name)}</h2><output class="quiet">{state.Days[0].Day:d MMM} to today</output></div>
              {All(group.Services, Service)}
            </section>

        """;

    private string Service(PublicService service)
    {
        var past = state.Of(service);
        var current = state.StateOf(service);
        var (share, (word, _, look)) = (state.Availability(past), PublicState.Shown(current));
        var days = state.Days.Select(d => Day(past, d.Day, d.FromMs, d.ToMs)).ToList();
        var troubles = string.Join("; ", days.Where(d => d.IsTrouble).Select(d => $"{d.Date} {d.Text}"));
        var summary = troubles.Length > 0 ? troubles : days.TrueForAll(d => d.Look == "unknown") ? "not watched" : "no outage in 90 days";
        return $"""
                  <div class="span service">
                    <div class="line">
                      <h3>{Sign(current)}{Say(service.Name)} <span class="{(current == ServiceState.Works ? "quiet" : look)}">{word}</span></h3>
                      <output>{(double.IsFinite(share) ? PublicStateNames.Percent(share) : "")}</output>
                    </div>
                    <div class="strip days" role="img" aria-label="{summary}">
                      {All(days, d => $"<i class=\"{d.Look}\" data-say=\"{d.Date}  {d.Text}\"></i>")}
                    </div>
                  </div>

            """;
    }

    /// <summary>Colour and text of a day's column: the worst of the day.</summary>
    private static (string Date, string Look, string Text, bool IsTrouble) Day(ServicePast past, DateOnly day, long from, long to)
    {
        var date = $"{day:d MMM}";
        var begin = Math.Max(from, past.SinceMs);
        if (to - begin <= past.Spells.Where(s => s.State == ServiceState.Unknown).Sum(s => s.Within(begin, to)))
        {
            return (date, "unknown", "not watched", false);
        }

        // A restart of the seed does not make a day one that nobody watched.
        var worst = past.Spells
            .Where(s => s.Within(from, to) > (s.State == ServiceState.Unknown ? (to - from) / 2 : 0))
            .GroupBy(s => s.State)
            .MaxBy(s => s.Key);
        if (worst is null)
        {
            return (date, "", "no outage", false);
        }

        var (word, _, look) = PublicState.Shown(worst.Key);
        var length = Length(TimeSpan.FromMilliseconds(worst.Sum(s => s.Within(from, to))));
        return (date, look, $"{word} for {length}", true);
    }

    private string List(string title, IReadOnlyCollection<Incident> incidents) => incidents.Count == 0 ? "" : $"""
            <section>
              <div class="line"><h2>{title}</h2><output>{incidents.Count}</output></div>
              <ol class="told">
                {All(incidents, Entry)}
              </ol>
            </section>

        """;

    private string Entry(Incident incident)
    {
        var length = incident.End is { } end
            ? $" <span class=\"quiet\">{(incident.Until is null ? "" : "maintenance, ")}"
                + $"{(end < incident.From ? "called off" : Length(end - incident.From))}</span>"
            : "";
        var text = Services(incident) + All(incident.Updates, u => $"<p>{Say(u.Text)}</p>");
        return $"<li>{Time(incident.From)} <div><p><b>{Say(incident.Title)}</b>{length}</p>{text}</div></li>";
    }

    private static string Services(Incident incident) =>
        incident.Services.Length == 0 ? "" : $"<p class=\"quiet\">{string.Join(", ", incident.Services.Select(Name))}</p>";

    public static string Sign(ServiceState state)
    {
        var (_, sign, look) = PublicState.Shown(state);
        return $"<span class=\"sign {look}\" aria-hidden=\"true\">{sign}</span>";
    }

    /// <summary>A name among other words, which its direction of writing leaves in order.</summary>
    public static string Name(string name) => $"<bdi>{Say(name)}</bdi>";

    public static string Say(string text) => HtmlEncoder.Default.Encode(text);

    private static string All<T>(IEnumerable<T> items, Func<T, string> write) => string.Concat(items.Select(write));

    private static string Length(TimeSpan time) => time.TotalMinutes switch
    {
        < 1 => "less than a minute",
        < 60 => $"{(int)time.TotalMinutes} min",
        < 1440 => $"{(int)time.TotalHours} h{(time.Minutes > 0 ? $" {time.Minutes} min" : "")}",
        _ => $"{(int)time.TotalDays} d {time.Hours} h",
    };

    private string Time(DateTimeOffset time) => $"<time datetime=\"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm'Z'}\">{Moment(time)}</time>";

    private string Moment(DateTimeOffset time)
    {
        var here = TimeZoneInfo.ConvertTime(time, state.Zone);
        return here.Date == state.Now.Date ? $"{here:HH:mm}" : $"{here:d MMM HH:mm}";
    }
}
