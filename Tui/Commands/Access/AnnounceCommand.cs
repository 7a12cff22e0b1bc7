using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>seed announce</c>.</summary>
internal static class AnnounceCommand
{
    public static void AddTo(ProgramCommand seed)
    {
        var command = seed.AddCommand("announce", "Tell agents the seed's new address, and list those that have not received it");
        var address = new Argument<string>("ADDRESS")
        {
            Description = "HOST[:PORT] or an https:// URL. Without it, the last announcement is shown",
            Arity = ArgumentArity.ZeroOrOne,
        };
        address.Validators.Add(OptionValidators.CreateValidator("ADDRESS", OptionValidators.ValidateSeedAddress));
        var json = JsonLinesOutput.CreateOption();
        command.Add(address, json);
        command.SetHandler(run => RunAsync(run, run.Arguments.GetValue(address) ?? "", run.Arguments.GetValue(json)));
    }

    private static async Task<int> RunAsync(CommandInvocation run, string address, bool json)
    {
        var request = new AnnounceAddress { Address = address, User = GetUserName(run) };
        var announcement = await AskAsync<AddressAnnouncement>(run, request).ConfigureAwait(false);
        if (announcement.Address.Length == 0)
        {
            throw new UserError($"no address has been announced; run `{CliProgram.Name} seed announce ADDRESS`");
        }

        if (json)
        {
            JsonLinesOutput.Write(run, announcement.Unconfirmed.Select(node => new UnconfirmedNodeDto(node.Name, node.Reason)));
            return ExitCodes.Success;
        }

        var agents = Quantity.FormatCount(announcement.ConfirmedCount + announcement.Unconfirmed.Count, "agent");
        run.Report($"{announcement.ConfirmedCount} of {agents} received {announcement.Address}");
        if (address.Length > 0)
        {
            run.Context.WriteRemark(
                "Agents do not test the address now. They try it first when they reconnect, and then their previous one.");
        }

        foreach (var note in announcement.Notes)
        {
            run.Context.WriteRemark(note);
        }

        if (announcement.Unconfirmed.Count > 0)
        {
            run.Output.WriteTable(
                [Value("NODE"), Text("REASON")], announcement.Unconfirmed.Select(node => new[] { node.Name, node.Reason }));
            run.Context.WriteRemark($"These nodes still need the old address. To check again, run `{CliProgram.Name} seed announce`.");
        }

        return ExitCodes.Success;
    }
}
