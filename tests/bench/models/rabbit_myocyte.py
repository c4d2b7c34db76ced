"""A rabbit's ventricular cell with 39 states, after the Shannon-Bers model. A language model wrote it after a public script.

The factors p1 to p9 scale the transport of calcium. Times are in ms, and the potential V is in mV."""

from models.sweep import split_equations

GATES_AND_POTASSIUM = """
z = 0.037436*V
eK = V + 85.984
eCl = V + 61.507
m' = 0.32*(V + 47.13)/(1 - exp(-0.1*(V + 47.13)))*(1 - m) - 0.08*exp(-V/11)*m
h' = where(V >= -40, -h/(0.13*(1 + exp(-(V + 10.66)/11.1))), 0.135*exp(-(V + 80)/6.8)*(1 - h) - (3.56*exp(0.079*V) + 3.1e5*exp(0.35*V))*h)
opening = -(1.2714e5*exp(0.2444*V) + 3.474e-5*exp(-0.04391*V))*(V + 37.78)/(1 + exp(0.311*(V + 79.23)))
closing = 0.1212*exp(-0.01052*V)/(1 + exp(-0.1378*(V + 40.14)))
j' = where(V >= -40, -0.3*exp(-2.535e-7*V)/(1 + exp(-0.1*(V + 32)))*j, opening*(1 - j) - closing*j)
xr' = (1/(1 + exp(-(V + 50)/7.5)) - xr)*(1.38e-3*(V + 7)/(1 - exp(-0.123*(V + 7))) + 6.1e-4*(V + 10)/(exp(0.145*(V + 10)) - 1))
xs' = (1/(1 + exp(-(V - 1.5)/16.7)) - xs)*(7.19e-5*(V + 30)/(1 - exp(-0.148*(V + 30))) + 1.31e-4*(V + 30)/(exp(0.0687*(V + 30)) - 1))
on = 1/(1 + exp(-(V + 3)/15))
off = 1/(1 + exp((V + 33.5)/10))
slow = 1/(1 + exp((V + 60)/10))
x1' = (on - x1)/(9.5 - 9*on)
y1' = (off - y1)/(3000*slow + 30)
r1' = (off - r1)/(2800*slow + 220)
x2' = (on - x2)/(3.5*exp(-V^2/900) + 1.5)
y2' = (off - y2)/(20*off + 20)
dinf = 1/(1 + exp(-(V + 14.5)/6))
d' = (dinf - d)/(dinf*(1 - exp(-(V + 14.5)/6))/(0.035*(V + 14.5)))
f' = (1/(1 + exp((V + 35.06)/3.6)) + 0.6/(1 + exp((50 - V)/20)) - f)*(0.0197*exp(-(0.0337*(V + 14.5))^2) + 0.02)
aK = 1.02/(1 + exp(0.2385*(eK - 59.215)))
bK = (0.49124*exp(0.08032*(eK + 5.476)) + exp(0.06175*(eK - 594.31)))/(1 + exp(-0.5143*(eK + 4.753)))
IK = eK*(0.03*xr/(1 + exp((V + 33)/22.4)) + 0.001/(1 + exp(7.488 - V/5.98)) + 0.06*x1*(y1 + r1/2) + 0.02*x2*y2 + 0.9*aK/(aK + bK))
"""

# The currents and buffers of one compartment, whose letter replaces #.
COMPARTMENT = """
block#' = 1.7*p2*Ca#*(1 - block#) - 0.0119*block#
open# = {channels}*0.45*96485*d*f*(1 - block#)
pump# = {area}*1.49258/(1 + 0.1245*exp(-0.1*z) + 0.036533*exp(-z))/(1 + (11/Na#)^4)
bound# = 9851*(1 + (Na#/12.29)^3) + 669922*Ca#*(1 + Ca#/3.59e-3) + 3.1*Na#^3 + 2744000*Ca#
swap# = {area}*9*p3/(1 + (2.56e-4/Ca#)^3)*(1.8*exp(0.35*z)*Na#^3 - 2744000*exp(-0.65*z)*Ca#)/bound#/(1 + 0.27*exp(-0.65*z))
INa# = {area}*(16*m^3*h*j + 2.97e-4)*(V - 26.712*log(140/Na#)) + 3*swap# + 3*pump# + 1.125e-8*open#*z*(Na#*exp(z) - 140)/(exp(z) - 1)
rest# = {area}*(2.513e-4*(V - 13.356*log(1.8/Ca#)) + 0.0673*Ca#^1.6/(5.2282e-6 + Ca#^1.6))
ICa# = 7.3656e-4*p1*open#*z*(Ca#*exp(2*z) - 1.8)/(exp(2*z) - 1) + rest# - 2*swap#
IKs# = {area}*0.07*(0.057 + 0.19/(1 + exp(-(4.2 + log10(Ca#))/0.6)))*xs^2*(V - 26.712*log(7.9662/(135 + 0.01833*Na)))
I# = INa# + ICa# + IKs# - 2*pump# + 2.025e-7*open#*z*(135*exp(z) - 5.4)/(exp(z) - 1) + {area}*0.109625/(1 + 0.1/Ca#)*eCl
fromNa# = 1e-4*Na#*({sodium} - heldNa#) - 1e-3*heldNa#
heldNa#' = fromNa#
tolow# = 100*Ca#*({low} - low#) - 1.3*low#
low#' = tolow#
tohigh# = 100*Ca#*({high} - high#) - 0.03*high#
high#' = tohigh#
"""
JUNCTION = COMPARTMENT.replace("#", "J").format(area=0.11, channels=0.9, sodium=7.561, low=0.55473, high=0.19898)
SUBSARCOLEMMA = COMPARTMENT.replace("#", "L").format(area=0.89, channels=0.1, sodium=1.65, low=1.2155, high=0.4355)

RELEASE_AND_BALANCES = """
load = 15 - 14/(1 + (0.45*p6/SR)^2.5)
ko = 10*p5/load*CaJ^2
ki = 0.5*load*CaJ
RI = 1 - R - O - I
R' = 0.005*RI - (ki + ko)*R + 0.06*O
O' = ko*R - (0.06 + ki)*O + 0.005*I
I' = ki*O - 0.065*I + ko*RI
release = (25*p4*O + 9.932e-5)*(SR - CaJ)
forth = (Ca/2.46e-4/p8)^1.787
back = (SR/1.7/p9)^1.787
uptake = 5.3114e-3*p7*(forth - back)/(1 + forth + back)
g1 = 32.7*Ca*(0.07 - b1) - 0.0196*b1
g2 = 2.37*Ca*(0.14 - b2 - b3) - 3.2e-5*b2
g3 = 3e-3*(0.14 - b2 - b3) - 3.33e-3*b3
g4 = 34*Ca*(0.024 - b4) - 0.238*b4
g5 = 13.8*Ca*(0.14 - b5 - b6) - 4.6e-4*b5
g6 = 0.0157*(0.14 - b5 - b6) - 5.7e-5*b6
g7 = 100*Ca*(0.0171 - b7) - 0.06*b7
g8 = 100*SR*(2.6 - b8) - 65*b8
b1' = g1
b2' = g2
b3' = g3
b4' = g4
b5' = g5
b6' = g6
b7' = g7
b8' = g8
SR' = uptake - release - g8
NaJ' = -0.080454*INaJ + 1.02936*(NaL - NaJ) - fromNaJ
Na' = 0.076378*(NaL - Na)
NaL' = -2.16824e-3*INaL + 0.027741*(NaJ - NaL) + 2.48229*(Na - NaL) - fromNaL
CaJ' = -0.040227*ICaJ + 46.3244*(CaL - CaJ) - tolowJ - tohighJ + 64.935*release
CaL' = -1.08412e-3*ICaL + 1.24844*(CaJ - CaL) + 5.64173*(Ca - CaL) - tolowL - tohighL
Ca' = -0.053846*uptake - g1 - g2 - g3 - g4 - g5 - g6 - g7 + 0.173592*(CaL - Ca)
V' = stimulus - IJ - IL - IK - 0.009*eCl
"""

EQUATIONS = split_equations(GATES_AND_POTASSIUM + JUNCTION + SUBSARCOLEMMA + RELEASE_AND_BALANCES)
START = {
    "V": -85.569, "Ca": 8.597e-05, "SR": 0.55452, "m": 0.0014056, "h": 0.9867, "j": 0.99156, "d": 7.176e-06, "f": 1.00068,
    "blockJ": 0.02422, "blockL": 0.014526, "x1": 0.0040516, "y1": 0.99455, "r1": 0.9946, "x2": 0.0040516, "y2": 0.99455,
    "xr": 0.008641, "xs": 0.005412, "R": 0.88843, "O": 8.157e-07, "I": 1.024e-07, "heldNaJ": 3.5399, "heldNaL": 0.77209,
    "b1": 0.008773, "b2": 0.10783, "b3": 0.01524, "b4": 0.0002912, "b5": 0.0012988, "b6": 0.1382, "b7": 0.002143,
    "b8": 1.243, "lowJ": 0.009566, "lowL": 0.11104, "highJ": 0.007348, "highL": 0.07297, "NaJ": 8.8033, "NaL": 8.8073,
    "Na": 8.8085, "CaJ": 0.00017375, "CaL": 0.00010318,
}
