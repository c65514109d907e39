kept: Unencoded characters in paths
requests:
- {situation: paths-deny, request: 17, isthmus: {path: null}} # web http://one/a/x|y x-rule: 0; Istio: /a/x%7Cy
- {situation: paths-deny, request: 68, isthmus: {path: null}} # web http://one/a/x|y x-rule: 3; Istio: /a/x%7Cy
- {situation: paths-deny, request: 85, isthmus: {path: null}} # web http://one/a/x|y x-rule: 4; Istio: /a/x%7Cy
- {situation: paths-deny, request: 102, isthmus: {path: null}} # web http://one/a/x|y x-rule: 5; Istio: /a/x%7Cy
- {situation: paths-deny, request: 153, isthmus: {path: null}} # web http://one/a/x|y x-rule: 8; Istio: /a/x%7Cy
- {situation: paths-deny, request: 170, isthmus: {path: null}} # web http://one/a/x|y x-rule: 9; Istio: /a/x%7Cy
- {situation: paths-deny, request: 204, isthmus: {path: null}} # web http://one/a/x|y x-rule: 11; Istio: /a/x%7Cy
- {situation: paths-deny, request: 255, isthmus: {path: null}} # web http://one/a/x|y x-rule: 14; Istio: /a/x%7Cy
- {situation: paths-deny, request: 272, isthmus: {path: null}} # web http://one/a/x|y x-rule: 15; Istio: /a/x%7Cy
- {situation: paths-deny, request: 289, isthmus: {path: null}} # web http://one/a/x|y x-rule: 16; Istio: /a/x%7Cy
- {situation: paths-deny, request: 306, isthmus: {path: null}} # web http://one/a/x|y x-rule: 17; Istio: /a/x%7Cy
- {situation: paths-allow, request: 34, isthmus: {path: null}} # web http://one/a/x|y x-rule: 1; Istio: /a/x%7Cy
- {situation: paths-allow, request: 51, isthmus: {path: null}} # web http://one/a/x|y x-rule: 2; Istio: /a/x%7Cy
- {situation: paths-allow, request: 119, isthmus: {path: null}} # web http://one/a/x|y x-rule: 6; Istio: /a/x%7Cy
- {situation: paths-allow, request: 136, isthmus: {path: null}} # web http://one/a/x|y x-rule: 7; Istio: /a/x%7Cy
- {situation: paths-allow, request: 187, isthmus: {path: null}} # web http://one/a/x|y x-rule: 10; Istio: /a/x%7Cy
- {situation: paths-allow, request: 221, isthmus: {path: null}} # web http://one/a/x|y x-rule: 12; Istio: /a/x%7Cy
- {situation: paths-allow, request: 238, isthmus: {path: null}} # web http://one/a/x|y x-rule: 13; Istio: /a/x%7Cy
