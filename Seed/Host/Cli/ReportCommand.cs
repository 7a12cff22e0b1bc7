using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>Seed report</c>, which prints a report, writes it to a file, or sends it to a receiver.</summary>
internal static class ReportCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand(
            "report", "Generate a monthly or weekly report of availability, outages, alerts, disks and traffic (requires a running seed)");
        var options = new ReportOptions(command);
        command.SetHandler(run => RunAsync(run, options));
    }

    private static async Task<int> RunAsync(CommandInvocation run, ReportOptions options)
    {
        var message = options.CreateRequest(run);
        var environment = run.Context.Environment;
        var receiverConfig = message.HasReceiver && PathProbe.FileExists(run.GetRulesFilePath())
            ? HoconFile.Read(run.GetRulesFilePath(), environment.GetValueOrDefault).Find(["receivers", message.Receiver]) as HoconObject
            : null;
        var request = new ReportRequest(message, receiverConfig, run.Context.Time);
        var dependencies = new ChannelDependencies(run.Context.Time, environment.GetValueOrDefault).WithSettings(run.Settings);
        var receiver = message.HasReceiver ? NotifyCommand.GetReceiver(run, message.Receiver, dependencies) : null;
        ReportRequest.ValidateReceiver(receiver);

        ReportResponse report;
        await using (var link = run.OpenLink())
        {
            report = await link.AskAsync<ReportResponse>(request.Query, ReportOptions.Timeout).ConfigureAwait(false);
        }

        var output = request.Render(report);
        await options.WriteHtmlAsync(run, output).ConfigureAwait(false);
        if (receiver is not null)
        {
            await NotifyCommand.SendAsync(run, receiver, dependencies, request.CreateEmail(report, run.Context.Time.GetUtcNow()))
                .ConfigureAwait(false);
        }

        await options.PrintAsync(run, output).ConfigureAwait(false);
        return ExitCodes.Success;
    }
}
