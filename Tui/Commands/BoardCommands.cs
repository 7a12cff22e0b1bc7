using System.CommandLine;
using ClusterMonitor.Tui.Commands.Access;
using ClusterMonitor.Tui.Views.Boards;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>clustermonitor board</c>.</summary>
internal static class BoardCommands
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);

    public static void AddTo(ProgramCommand group)
    {
        AccessCommands.AddList(
            group,
            "List the stored boards, and the built-in boards that have data",
            "no boards",
            async run => (await AccessCommands.AskAsync<BoardFrame>(run, new BoardQuery()).ConfigureAwait(false)).Boards
                .Select(BoardInfoDto.From),
            [Value("NAME"), Text("TITLE"), Value("PANELS", 2), Text("SOURCE", 1)],
            board => [board.Name, board.Title, $"{board.Panels}", board.Problem ?? (board.BuiltIn ? "built in" : "store")]);

        var show = group.AddCommand("show", "Print the panels of a board once");
        var name = new Argument<string>("NAME") { Description = "Name, as shown by `clustermonitor board list`" };
        name.Validators.Add(OptionValidators.CreateValidator("NAME", OptionValidators.ValidateNotEmpty));
        var range = new TimeRangeOptions("The period to show [default: 1h]");
        var variables = new Option<string[]>("--var") { HelpName = "NAME=VALUE", Description = "Value of a variable (repeatable)" };
        var all = new Option<bool>("--all") { Description = "Include the panels below folded headings" };
        var json = new Option<bool>("--json") { Description = "Output the response of the HTTP API" };
        show.Add([name, .. range.All, variables, all, json]);
        show.SetHandler(async run =>
        {
            var arguments = run.Arguments;
            var nowMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            var (fromMs, toMs) = range.IsSpecified(arguments) ? range.GetRange(arguments, run.Context.Time) : (nowMs - 3_600_000, nowMs);
            var query = new BoardQuery
            {
                Name = arguments.GetRequiredValue(name),
                FromMs = fromMs,
                ToMs = toMs,
                Points = BoardFormat.Points,
                Variables = { BoardSelections.Parse(arguments.GetValue(variables) ?? []) },
            };
            await using var link = SeedLink.Open(run);
            var frame = await LoadAsync(link, query, arguments.GetValue(all)).ConfigureAwait(false);
            if (!arguments.GetValue(json))
            {
                var fleet = new FleetState { IncludesStatus = true };
                await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
                run.Output.WriteLine($" Now: {StatusLineDto.From(fleet).Text}");
            }

            await run.Context.Out.WriteLineAsync(arguments.GetValue(json)
                ? Json.Serialize(BoardDto.From(frame))
                : Draw(run.Context, frame, TimeSpan.FromMilliseconds(toMs - fromMs), range.HasEnd(arguments))).ConfigureAwait(false);
            WarnAboutUnknownValues(run, frame);
            return ExitCodes.Success;
        });
    }

    public static void WarnAboutUnknownValues(CommandInvocation run, BoardFrame frame)
    {
        foreach (var warning in BoardSelections.FindUnknownValues(frame))
        {
            run.Context.WriteRemark(warning);
        }
    }

    private static async Task<BoardFrame> LoadAsync(SeedLink link, BoardQuery query, bool unfold)
    {
        var frame = await link.AskAsync<BoardFrame>(query, RequestTimeout).ConfigureAwait(false);
        foreach (var panel in frame.Panels)
        {
            panel.Folded &= !unfold;
        }

        var shown = BoardLayout.Arrange(frame.Panels, BoardFormat.GridColumns, index => frame.Panels[index].Folded);
        foreach (var indexes in shown.Select(slot => slot.Index).Chunk(BoardFormat.MaxPanelsPerRequest))
        {
            var part = await link.AskAsync<BoardFrame>(new BoardQuery(query) { Panels = { indexes } }, RequestTimeout)
                .ConfigureAwait(false);
            if (part.Board.Revision != frame.Board.Revision)
            {
                throw new UserError($"the board {query.Name} was changed while it was being read; try again");
            }

            foreach (var index in indexes)
            {
                frame.Panels[index].Data = part.Panels[index].Data;
            }
        }

        return frame;
    }

    private static string Draw(ProgramContext context, BoardFrame frame, TimeSpan range, bool isPast)
    {
        var width = QueryResultWriter.GetWidth(context);
        var tier = TerminalStatus.IsUtf8(name => context.Environment.GetValueOrDefault(name)) ? GlyphTier.Full : GlyphTier.Ascii;
        var theme = new Theme(ColorDepth.None, tier);
        var slots = BoardLayout.Arrange(frame.Panels, width, index => frame.Panels[index].Folded);
        var screen = new Screen(width, 1 + slots.Select(slot => slot.Area.Bottom).DefaultIfEmpty().Max()) { Ellipsis = theme.Ellipsis };
        screen.DrawText(1, 0, $"{frame.Board.Title}   {BoardView.FormatVariables(frame)}", default, width - 2);
        var renderer = new PanelRenderer(screen, theme, range, isPast ? "end" : "now");
        foreach (var (index, area) in slots)
        {
            renderer.Draw(area with { Y = area.Y + 1 }, frame.Panels[index], isSelected: false, frame.Panels[index].Folded);
        }

        return screen.Dump(trimRight: true).TrimEnd();
    }
}
