using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>The options of a one-time or recurring maintenance window.</summary>
internal sealed class MaintenanceOptions
{
    private readonly Option<string> _zone =
        CreateOption("--zone", "ZONE", "Time zone for --at, such as Europe/Berlin [default: local time zone]");

    private readonly Option<string> _name = CreateOption("--name", "NAME", "Schedule name [default: derived from the nodes and days]");
    private readonly Option<string> _announcement = CreateOption("--public", "TEXT", "Message to publish on the status page");

    private readonly Option<string[]> _pages = new("--page")
    {
        HelpName = "NAME",
        Description = "Status page that shows the --public message (repeatable). Required if there are several pages",
    };

    public Option<string> Duration { get; } = CreateOption("--for", "TIME", "Duration, such as 30m, 2h or 1d")
        .WithValidator(OptionValidators.ValidateDuration);

    public Option<string> Reason { get; } = CreateOption("--reason", "TEXT", "Reason to display with the node");

    public Option<string> Every { get; } = CreateOption(
        "--every",
        "DAYS",
        "Days on which the window recurs, such as day (daily), sunday, \"first sunday\", \"monday to friday\", 15 or 12-24");

    public Option<string> At { get; } = CreateOption("--at", "TIME", "Start time of a recurring window, such as 02:00");

    public IEnumerable<Symbol> All => [Duration, Reason, Every, At, _zone, _name, _announcement, _pages];

    private static Option<string> CreateOption(string name, string helpName, string description) =>
        new(name) { HelpName = helpName, Description = description };

    public SaveMaintenance CreateSchedule(CommandInvocation run, string nodes)
    {
        var zone = Get(_zone) is { Length: > 0 } requested ? requested : run.Context.Time.LocalTimeZone.Id;
        var draft = new MaintenanceDraft(nodes, Get(Every), Get(At), Get(Duration), zone, Get(Reason))
        {
            Announcement = Get(_announcement),
            Pages = run.Arguments.GetValue(_pages) is [_, ..] pages ? pages : null,
        };
        return draft.ToCommand(Get(_name), AccessCommands.GetUserName(run), out var error) ?? throw new UsageError(error!);

        string Get(Option<string> option) => run.Arguments.GetValue(option) ?? "";
    }
}
