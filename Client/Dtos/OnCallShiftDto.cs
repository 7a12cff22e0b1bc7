namespace ClusterMonitor.Client.Dtos;

/// <param name="StartText">"now", or the start in the time zone of the routes.</param>
/// <param name="Gap">Whether the schedules of the routes leave some alerts without a receiver.</param>
internal sealed record OnCallShiftDto(DateTimeOffset? Start, string StartText, string Receivers, bool Gap)
{
    /// <exception cref="UserError">The list has no shifts.</exception>
    public static IEnumerable<OnCallShiftDto> From(ConfigList routes) => routes.OnCall.Count == 0
        ? throw new UserError("the seed did not report who is on call; try again, or upgrade the seed")
        : routes.OnCall.Select(shift => new OnCallShiftDto(Json.ToTimestamp(shift.FromMs), shift.FromText, shift.Receivers, shift.IsGap));
}
