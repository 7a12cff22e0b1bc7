using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Renders reports for the command line, which has neither the report writers nor the secrets of the receivers.</summary>
/// <param name="readReport">Sends a query on behalf of the caller.</param>
internal sealed class ReportRequestHandler(Func<ReportQuery, Task<IMessage>> readReport, ChannelDependencies channels)
{
    public async Task<IMessage> HandleAsync(RenderReport message, Receiver? receiver, HoconObject? receiverConfig)
    {
        ReportRequest request;
        try
        {
            request = new ReportRequest(message, receiverConfig, channels.Clock);
        }
        catch (UsageError e)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = e.Message };
        }

        ReportRequest.ValidateReceiver(receiver);
        var response = await readReport(request.Query).ConfigureAwait(false);
        if (response is not ReportResponse report)
        {
            return response;
        }

        var output = request.Render(report);
        if (receiver is not null)
        {
            var summary = await receiver.TrySendToAllAsync(request.CreateEmail(report, channels.Clock.GetUtcNow()), channels)
                .ConfigureAwait(false);
            output.DeliveredTo = summary.IsDelivered
                ? receiver.Channel.Destination
                : throw new UserError(
                    $"failed to send the report ({receiver.Channel.PublicDestination}): {summary.FormatFailure(hideResponses: true)}");
        }

        return output;
    }
}
