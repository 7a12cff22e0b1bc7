using System.CommandLine;
using ClusterMonitor.Tui.Forms.Boards;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>clustermonitor wall</c>.</summary>
internal static class WallCommands
{
    public static void AddTo(ProgramCommand group)
    {
        ConfigureCreate(group.AddCommand("create", "Print a link that shows one board without requiring a sign-in"));
        AddList(
            group,
            "List wall links",
            "no wall screens",
            async run => (await AskAsync<ConfigList>(run, new ListConfig { Kind = WallLinkDto.Kind }).ConfigureAwait(false)).Items
                .Select(WallLinkDto.From),
            [Value("NAME"), Value("BOARD"), Value("RANGE", 2), Text("VARIABLES", 3), Text("SCOPE", 1), Value("AUTHOR", 4)],
            link =>
            [
                link.Name, link.Problem is null ? link.Board : $"{link.Board} (deleted)", link.Range,
                string.Join(' ', link.Variables.DefaultIfEmpty("-")), AccountEntry.FormatScope(link.Scope), link.Author,
            ]);
        AddWithArgument(
            group.AddCommand("revoke", "Revoke a wall link immediately"),
            "NAME",
            "Name, as shown by `clustermonitor wall list`",
            async (run, name) =>
            {
                await ChangeAsync(run, new DeleteConfig { Kind = WallLinkDto.Kind, Name = name, User = GetUserName(run) })
                    .ConfigureAwait(false);
                return await run.PrintAsync($"Revoked wall link {name}").ConfigureAwait(false);
            });
    }

    private static void ConfigureCreate(ProgramCommand command)
    {
        var board = new Argument<string>("BOARD") { Description = "Name, as shown by `clustermonitor board list`" };
        board.Validators.Add(OptionValidators.CreateValidator("BOARD", OptionValidators.ValidateNotEmpty));
        var name = new Option<string>("--name") { HelpName = "NAME", Description = "Name of the link, such as lobby [default: BOARD]" }
            .WithValidator(OptionValidators.ValidateNodeName);
        var since = new Option<string>("--since") { HelpName = "DURATION", Description = "The period to show [default: 1h]" }
            .WithValidator(OptionValidators.ValidateDuration);
        var variables = new Option<string[]>("--var") { HelpName = "NAME=VALUE", Description = "Value of a variable (repeatable)" };
        command.Add(board, name, since, variables);
        command.SetHandler(async run =>
        {
            var arguments = run.Arguments;
            var boardName = arguments.GetRequiredValue(board);
            var terms = arguments.GetValue(variables) ?? [];
            var request = WallLinkForm.CreateRequest(
                arguments.GetValue(name) ?? boardName, boardName, arguments.GetValue(since) ?? "1h", terms);
            request.User = GetUserName(run);
            var url = (await ChangeAsync(run, request).ConfigureAwait(false)).GeneratedSecret;
            await run.PrintAsync(url).ConfigureAwait(false);
            run.Context.WriteRemark(WallLinkDto.DescribeUrl(url));
            if (terms.Length > 0)
            {
                await VerifyValuesAsync(run, boardName, terms).ConfigureAwait(false);
            }

            return ExitCodes.Success;
        });
    }

    /// <summary>Only warns, because the link exists already and a value can become an option later.</summary>
    private static async Task VerifyValuesAsync(CommandInvocation run, string board, string[] terms)
    {
        var query = BoardSelections.CreateQuery(board, terms, run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        try
        {
            BoardCommands.WarnAboutUnknownValues(run, await AskAsync<BoardFrame>(run, query).ConfigureAwait(false));
        }
        catch (UserError e)
        {
            run.Context.WriteRemark($"warning: cannot verify the values of the variables: {e.Message}");
        }
    }
}
